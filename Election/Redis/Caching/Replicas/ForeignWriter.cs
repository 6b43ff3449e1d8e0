using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>
/// Recognizes a shared value that an election in another store writes, as during a move. Its leader never sees this
/// node's run requests, so a refresh would not reach its replicas.
/// </summary>
internal static class ForeignWriter
{
    /// <exception cref="InvalidOperationException">No leader of this node's election wrote the value.</exception>
    public static async Task ThrowIfFoundAsync<T>(CacheContext<T> cache, CacheFetcher<T> fetcher)
    {
        var term = await ReadTermAsync(cache, fetcher);
        if (term == CacheVersion.None.Term)
            return;

        // A leader records its run before it writes the value, so the record is read last.
        var record = (await cache.Job.ObserveAsync(cache.Stopping)).Job.Record;
        if (record.IsUnreadable || record.State?.LastTerm >= term)
            return;

        throw new InvalidOperationException(
            $"The cache '{cache.Name}' is not refreshed, because this node is on standby and cannot reach the " +
            $"leader that wrote the shared value: the store of election '{cache.Election}' has no run in term " +
            $"{term}. During a move to another store, refresh the cache on an old node, or complete the move.");
    }

    /// <summary>Returns the term of the shared value or, while Redis is unavailable, of the last one seen.</summary>
    private static async Task<long> ReadTermAsync<T>(CacheContext<T> cache, CacheFetcher<T> fetcher)
    {
        if (fetcher.Outage is not null)
            return cache.Copy.Known.Term;

        var read = cache.Shared.ReadAsync(withJson: false, cache.Stopping);
        await read.CompletesWithinAsync(RunPatience<T>.ResponseTime, cache.Clock, cache.Stopping);
        if (!read.IsCompletedSuccessfully)
            return cache.Copy.Known.Term;

        return ((await read)?.Version ?? CacheVersion.None).Term;
    }
}
