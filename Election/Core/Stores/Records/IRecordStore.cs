namespace AspireElection.Stores.Records;

/// <summary>
/// A key-value store with compare-and-swap, on which <see cref="RecordElectionStore"/> runs elections. Implement
/// <see cref="ReadAsync"/> and <see cref="WriteAsync"/>; the other methods have defaults.
/// </summary>
/// <remarks>
/// <para>
/// Keys are case-sensitive and have up to 136 characters from <c>A-Z a-z 0-9 . _ -</c>. They end with a letter. Values
/// are ASCII text of up to 2 MiB, and no two writes have the same value. Records are never deleted.
/// </para>
/// <para>
/// Methods are called concurrently and must not block. Their cancellation token is canceled when the request times out.
/// They should not retry: the caller retries, and finds out whether a failed write was applied. Throw
/// <see cref="StoreUnavailableException"/> to control the error message. The message of any other exception is logged
/// as it is.
/// </para>
/// </remarks>
public interface IRecordStore
{
    /// <summary>
    /// Reads a record. The read must be strongly consistent: it reflects every write that has been acknowledged.
    /// </summary>
    /// <param name="key">The key of the record.</param>
    /// <param name="cancellationToken">A token that is canceled when the request times out.</param>
    /// <returns>The record, or null if it does not exist.</returns>
    ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken);

    /// <summary>Writes a record atomically, on condition that it has the expected version.</summary>
    /// <param name="key">The key of the record.</param>
    /// <param name="value">The new value.</param>
    /// <param name="expectedVersion">The version that the record must have, or null if it must not exist.</param>
    /// <param name="cancellationToken">A token that is canceled when the request times out.</param>
    /// <returns>
    /// The new version, or null if nothing was written because the condition failed or another write interfered. A key
    /// must never get the same version twice, even after a data loss, so use a random value rather than a counter.
    /// </returns>
    ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken);

    /// <summary>
    /// Reads several records, each as consistently as <see cref="ReadAsync"/>. Implement this if the server can return
    /// them in one request. The default reads them concurrently.
    /// </summary>
    /// <param name="keys">Between 2 and 200 distinct keys.</param>
    /// <param name="cancellationToken">A token that is canceled when the request times out.</param>
    /// <returns>The records that exist, by key.</returns>
    async ValueTask<IReadOnlyDictionary<string, StoredRecord>> ReadManyAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var records = await Task.WhenAll(keys.Select(async key => await ReadAsync(key, cancellationToken)));
        return keys.Zip(records).Where(pair => pair.Second is not null)
            .ToDictionary(pair => pair.First, pair => pair.Second!);
    }

    /// <summary>
    /// Updates several existing records, each on its own condition as in <see cref="WriteAsync"/>. It writes the
    /// leases of partitions. Implement this if the server can update them in one request. The default
    /// writes them concurrently.
    /// </summary>
    /// <param name="updates">Between 2 and 200 updates with distinct keys.</param>
    /// <param name="cancellationToken">A token that is canceled when the request times out.</param>
    /// <returns>
    /// The new versions of the records that were written, by key. A record that has since been written again may be
    /// missing.
    /// </returns>
    async ValueTask<IReadOnlyDictionary<string, string>> WriteManyAsync(
        IReadOnlyList<RecordUpdate> updates, CancellationToken cancellationToken)
    {
        var versions = await Task.WhenAll(
            updates.Select(async u => await WriteAsync(u.Key, u.Value, u.ExpectedVersion, cancellationToken)));
        return updates.Zip(versions).Where(pair => pair.Second is not null)
            .ToDictionary(pair => pair.First.Key, pair => pair.Second!);
    }

    /// <summary>
    /// Returns the server's time, accurate to a second. It is displayed, and keeps fencing tokens increasing after a
    /// data loss, but never decides when a lease expires. The default returns null, and each node uses its own clock.
    /// </summary>
    /// <param name="cancellationToken">A token that is canceled when the request times out.</param>
    ValueTask<DateTimeOffset?> GetTimeAsync(CancellationToken cancellationToken) => default;
}
