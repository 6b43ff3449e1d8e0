using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>Loads the value for this replica alone, one load at a time. It writes nothing to Redis.</summary>
internal sealed class LocalLoader<T>(
    CacheContext<T> cache, CacheFetcher<T> fetcher, CacheMetrics metrics, ScopedLoad<T> loader)
{
    private static readonly TimeSpan DelayAfterFailure = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task? _load;
    private long _endedAt;
    private long _nextStartLogAt = long.MinValue;
    private long _nextFailureLogAt = long.MinValue;

    public bool IsRunning => _load is { IsCompleted: false };

    /// <summary>Whether a load is running, or has just failed.</summary>
    public bool IsBusy => IsRunning || RecentFailure is not null;

    /// <summary>The load that has just failed, whose exception readers receive instead of another load.</summary>
    public Task? RecentFailure =>
        _load is { IsCompleted: true, IsCompletedSuccessfully: false } failed && SinceLastLoad < DelayAfterFailure
            ? failed
            : null;

    private TimeSpan SinceLastLoad => cache.Clock.GetElapsedTime(Volatile.Read(ref _endedAt));

    public bool HasLoadedWithin(TimeSpan time) => _load is not null && SinceLastLoad < time;

    /// <summary>Starts a load, or joins the one that is running.</summary>
    /// <param name="reason">Why the replica loads for itself, for the log.</param>
    /// <param name="replacesShared">See <see cref="WarmCacheEntry{T}.ReplacesShared"/>.</param>
    public Task LoadAsync(string reason, bool replacesShared = false)
    {
        lock (_gate)
        {
            // The loader gets a dedicated thread, because it may block.
            if (_load is null or { IsCompleted: true })
                _load = cache.Node.Context.Threads.StartLongRunning(() => RunLoggedAsync(reason, replacesShared));

            return _load;
        }
    }

    private async Task RunLoggedAsync(string reason, bool replacesShared)
    {
        cache.Stopping.ThrowIfCancellationRequested();
        // An unusable value is normal in a rollout, and has its own event.
        if (fetcher.Last.State != SharedValueState.Unusable && IsLogDue(ref _nextStartLogAt))
            CacheLog.LoadsLocally(cache.Logger, cache.Election, cache.Name, reason);

        try
        {
            // Later loads keep the form of the value, until a shared one arrives.
            replacesShared |= cache.Copy.Latest is { ReplacesShared: true };
            var known = cache.Copy.Known;
            var value = await metrics.CountAsync("replica", LoadWithinLimitAsync(replacesShared));
            cache.Copy.Offer(new(value)
            {
                ReplacesShared = replacesShared,
                Version = known,
                LoadedAt = cache.Clock.GetTimestamp(),
                ExpiresAt = cache.Clock.After(cache.Definition.MaxAge),
            });
        }
        catch (Exception error) when (!cache.Stopping.IsCancellationRequested)
        {
            if (IsLogDue(ref _nextFailureLogAt))
                CacheLog.LocalLoadFailed(cache.Logger, cache.Election, cache.Name, error);

            throw;
        }
        finally
        {
            Volatile.Write(ref _endedAt, cache.Clock.GetTimestamp());
        }
    }

    private async Task<T> LoadWithinLimitAsync(bool replacesShared)
    {
        var limit = cache.Definition.TimeLimit;
        using var stopping = cache.Node.Context.Threads.Isolate(cache.Stopping);
        using var timeout = new CancellationTokenSource(limit.ForTimer(), cache.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token, timeout.Token);
        try
        {
            var load = replacesShared ? LoadAsLeaderWouldAsync(end.Token) : loader.LoadAsync(end.Token);
            var value = await load.AbandonOn(end.Token);
            end.Token.ThrowIfCancellationRequested();
            return value;
        }
        catch (OperationCanceledException canceled) when (timeout.IsCancellationRequested)
        {
            throw new TimeoutException($"The load of the cache '{cache.Name}' took longer than {limit}.", canceled);
        }
    }

    private async Task<T> LoadAsLeaderWouldAsync(CancellationToken cancellationToken) =>
        (await loader.LoadEncodedAsync(cancellationToken)).Served;

    private bool IsLogDue(ref long dueAt)
    {
        if (cache.Clock.GetTimestamp() < dueAt)
            return false;

        dueAt = cache.Clock.After(LogInterval);
        return true;
    }
}
