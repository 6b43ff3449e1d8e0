using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>
/// A value that the leader loads and every replica keeps in memory. Register it with <c>AddCacheWarming</c>, and inject
/// it, with <c>[FromKeyedServices("name")]</c> if the host has several caches of one type. It is thread-safe.
/// </summary>
/// <typeparam name="T">The type of the value. All readers share one instance, and must not change it.</typeparam>
public sealed class WarmCache<T>
{
    private readonly CacheReplica<T> _replica;

    internal WarmCache(CacheReplica<T> replica) => _replica = replica;

    /// <summary>
    /// Gets the value. If this replica has a copy within <see cref="CacheWarmingOptions{T}.MaxAge"/>, the call
    /// completes synchronously, without a request or an allocation.
    /// </summary>
    /// <remarks>
    /// Otherwise it waits for the leader's load. If that provides no value, this replica calls the loader once for all
    /// its readers, and they receive any exception that it throws. The call also works before the host has started.
    /// </remarks>
    /// <param name="cancellationToken">Cancels this caller's wait, but not the load.</param>
    /// <returns>The value, which is never null.</returns>
    /// <exception cref="TimeoutException">
    /// There is no value, and the migrations did not succeed within <see cref="CacheWarmingOptions{T}.ReadTimeout"/>,
    /// or this replica's load exceeded its time limit.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The token was canceled, or there is no value and the host is stopping.
    /// </exception>
    public ValueTask<T> GetAsync(CancellationToken cancellationToken = default) =>
        _replica.Usable is { } copy ? new(copy.Value) : new(WaitForValueAsync(cancellationToken));

    /// <summary>Gets the value and the term that loaded it. It waits and throws like <see cref="GetAsync"/>.</summary>
    /// <param name="cancellationToken">Cancels this caller's wait, but not the load.</param>
    /// <returns>The value and its origin.</returns>
    public ValueTask<WarmCacheEntry<T>> GetEntryAsync(CancellationToken cancellationToken = default) =>
        _replica.Usable is { } copy ? new(copy) : new(WaitForEntryAsync(cancellationToken));

    private async Task<T> WaitForValueAsync(CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var entry = await WaitForEntryAsync(cancellationToken);
        return entry.Value;
    }

    private Task<WarmCacheEntry<T>> WaitForEntryAsync(CancellationToken cancellationToken) =>
        _replica.FillAsync().AbandonOn(cancellationToken);
}
