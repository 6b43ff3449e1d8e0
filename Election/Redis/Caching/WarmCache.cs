using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>Creates a <see cref="WarmCache{T}"/> without a host.</summary>
public static class WarmCache
{
    /// <summary>Creates a cache for a unit test. Every read and refresh returns the value immediately.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="value">The value.</param>
    /// <returns>The cache.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="value"/> is null.</exception>
    public static WarmCache<T> FromValue<T>(T value) =>
        new(new WarmCacheEntry<T>(value ?? throw new ArgumentNullException(nameof(value))));
}

/// <summary>
/// A value that the leader loads and every replica keeps in memory. Register it with <c>AddCacheWarming</c>, and inject
/// it, with <c>[FromKeyedServices("name")]</c> if the host has several caches of one type. It is thread-safe.
/// </summary>
/// <typeparam name="T">The type of the value. All readers share one instance, and must not change it.</typeparam>
public sealed class WarmCache<T>
{
    private readonly CacheReplica<T>? _replica;
    private readonly WarmCacheEntry<T>? _fixed;

    internal WarmCache(CacheReplica<T> replica) => _replica = replica;

    internal WarmCache(WarmCacheEntry<T> entry) => _fixed = entry;

    private WarmCacheEntry<T>? Usable => _fixed ?? _replica!.Usable;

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
    /// this replica's load exceeded its time limit, or a project without a loader found no usable value in that time.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The token was canceled, or there is no value and the host is stopping.
    /// </exception>
    public ValueTask<T> GetAsync(CancellationToken cancellationToken = default) =>
        Usable is { } copy ? new(copy.Value) : new(ValueOfAsync(WaitForEntryAsync(cancellationToken)));

    /// <summary>Gets the value and the term that loaded it. It waits and throws like <see cref="GetAsync"/>.</summary>
    /// <param name="cancellationToken">Cancels this caller's wait, but not the load.</param>
    /// <returns>The value and its origin.</returns>
    public ValueTask<WarmCacheEntry<T>> GetEntryAsync(CancellationToken cancellationToken = default) =>
        Usable is { } copy ? new(copy) : new(WaitForEntryAsync(cancellationToken));

    /// <summary>Gets this replica's copy, for code that cannot await. It never waits or loads.</summary>
    /// <param name="value">The value, if the result is true.</param>
    /// <returns>Whether there is a copy within <see cref="CacheWarmingOptions{T}.MaxAge"/>.</returns>
    public bool TryGet([MaybeNullWhen(false)] out T value)
    {
        var copy = Usable;
        value = copy is null ? default : copy.Value;
        return copy is not null;
    }

    /// <summary>
    /// Has the leader load the value again, and returns a value whose load began after this call. Later reads on this
    /// replica are at least as new, and the other replicas are notified. Call it after you have committed an edit.
    /// </summary>
    /// <remarks>
    /// It works on any replica, also before the host has started and while the job is paused. Concurrent calls share a
    /// load. It needs the election's store, so it throws during an outage of a Redis that also holds the election.
    /// A replica loads for itself if only the cache's Redis is unavailable, if it cannot use the shared value, if
    /// there is none and no run will come, or if a test or a deployment on standby has no leader.
    /// The caller then receives any exception of the loader. After a failure, the previous copy stays.
    /// </remarks>
    /// <param name="cancellationToken">Cancels this caller's wait, but not the load.</param>
    /// <returns>The new value, which is never null.</returns>
    /// <exception cref="InvalidOperationException">
    /// The run failed or was canceled, or this node is on standby and an election in another store writes the value.
    /// </exception>
    /// <exception cref="TimeoutException">
    /// No new value arrived within <see cref="CacheWarmingOptions{T}.ReadTimeout"/>.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The election's store did not accept the request. The replica repeats it in the background.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The token was canceled, or the host is stopping. A stopping host still tries to store the request, so that the
    /// other replicas get the edit. The call waits at most 5 seconds for that.
    /// </exception>
    public ValueTask<T> RefreshAsync(CancellationToken cancellationToken = default) =>
        _replica is null ? new(_fixed!.Value) : new(ValueOfAsync(_replica.RefreshAsync().AbandonOn(cancellationToken)));

    private static async Task<T> ValueOfAsync(Task<WarmCacheEntry<T>> pending)
    {
        using var detached = CallerContext.Leave();
        var entry = await pending;
        return entry.Value;
    }

    private Task<WarmCacheEntry<T>> WaitForEntryAsync(CancellationToken cancellationToken) =>
        _replica!.FillAsync().AbandonOn(cancellationToken);
}
