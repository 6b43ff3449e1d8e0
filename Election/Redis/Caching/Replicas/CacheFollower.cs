using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>Keeps a replica's copy current in the background: at each message and reconnect, and by polling.</summary>
internal sealed class CacheFollower<T>(
    CacheContext<T> cache, CacheFetcher<T> fetcher, CacheCheck<T> check, LocalLoader<T> local, MissedRun<T> missed)
{
    private readonly NextCall<bool> _requestsRead = new(cache.Job.ReadRequestsAsync);
    private readonly ScheduleGapWarning<T> _gapWarning = new(cache);
    private Task<bool> _subscription = Task.FromResult(false);
    private CacheVersion? _loadedFor;
    private volatile bool _isJobOffByIntent;
    private long _currentAt = cache.Clock.GetTimestamp();

    /// <summary>Why the copy has not been current for two periods, or null.</summary>
    public string? Problem
    {
        get
        {
            var lag = cache.Clock.GetElapsedTime(Volatile.Read(ref _currentAt));
            if (lag < cache.Definition.Period * 2 || FindWhyBehind(fetcher.Last) is not { } reason)
                return null;

            var copy = cache.Copy.Age is { } age
                ? FormattableString.Invariant($"Its copy is {age.TotalSeconds:0} s old.")
                : "It has no copy.";
            return $"This replica cannot update the cache '{cache.Name}', because {reason.TrimEnd('.')}. {copy}";
        }
    }

    public async Task RunAsync()
    {
        await cache.Node.Context.Threads.YieldAsync();
        using var onStopping = cache.CheckNow.SetOn(cache.Stopping);
        var startupEndsAt = cache.Clock.After(cache.Definition.Options.ReadTimeout);
        while (!cache.Stopping.IsCancellationRequested)
        {
            if (_subscription is { IsCompleted: true, Result: false })
                _subscription = SubscribeAsync();

            var (found, job) = await check.RunAsync();
            _isJobOffByIntent = job?.Outlook == RunOutlook.Suspended || cache.Job.ExpectsNoLeader;
            OnFetched(found);
            _gapWarning.Check();
            if (!found.IsOutage)
                await missed.RepeatAsync();

            // A starting replica should have the value before its first reader comes. One that cannot use the value
            // must notice when it has migrated or leads. No event announces that a server has loaded its data, or that
            // a client could be created.
            var isStarting = cache.Copy.Usable is null && cache.Clock.GetTimestamp() < startupEndsAt;
            var awaitsRedis = found.IsOutage || missed.IsPending;
            var isEager = isStarting || awaitsRedis || found.State == SharedValueState.Unusable;
            var interval = isEager ? TimeSpan.FromSeconds(1) : cache.Definition.CheckInterval;
            await cache.CheckNow.WaitUntilAsync(cache.Clock.After(interval));
        }
    }

    private async Task<bool> SubscribeAsync()
    {
        if (!await cache.Shared.TrySubscribeAsync(OnMessage, OnReconnected, cache.Stopping))
            return false;

        // A write may have preceded the subscription.
        await FetchAsync();
        return true;
    }

    private void OnMessage(string message)
    {
        if (message == CacheContext<T>.RunRequested)
            _ = DetachedTask.Start(_requestsRead.JoinAsync);
        else
            _ = DetachedTask.Start(() => FetchAnnouncedAsync(message));
    }

    private async Task FetchAnnouncedAsync(string version) =>
        OnFetched(await fetcher.FetchAsync(CacheVersion.Parse(version)));

    /// <summary>A check alone could join one that began before the subscription was restored.</summary>
    private void OnReconnected()
    {
        _ = DetachedTask.Start(FetchAsync);
        cache.CheckNow.Set();
    }

    private async Task FetchAsync() => OnFetched(await fetcher.FetchAsync());

    private void OnFetched(FetchResult found)
    {
        if (FindWhyBehind(found) is null)
            Volatile.Write(ref _currentAt, cache.Clock.GetTimestamp());

        if (NeedsOwnLoad(found) && cache.MayLoad && !local.IsBusy)
            _ = LoadAsync(found);
    }

    /// <summary>The job's own health reports a first load that is late.</summary>
    private string? FindWhyBehind(FetchResult found) => found.State switch
    {
        SharedValueState.Missing when cache.Definition.HasLoader && cache.Copy.Latest is null => null,
        SharedValueState.Missing when _isJobOffByIntent && cache.Copy.Age < cache.Definition.Period * 2 => null,
        SharedValueState.Unusable when HasCopyOf(found.Version!) => null,
        _ => found.Reason,
    };

    private bool HasCopyOf(CacheVersion version) => cache.Copy.Usable?.Version.IsWrittenBefore(version) == false;

    private bool NeedsOwnLoad(FetchResult found)
    {
        var period = cache.Definition.Period;
        if (found.State != SharedValueState.Unusable)
            return cache.Copy.Latest is { IsShared: false } && !local.HasLoadedWithin(period);

        // New versions set the pace, unless the leader has stopped writing them.
        if (HasCopyOf(found.Version!))
            return cache.Copy.Age >= period * 1.5 && !local.HasLoadedWithin(period);

        // The leader's own run is about to replace the value.
        if (check.NeedsRun(found))
            return false;

        var isRetry = found.Version!.IsSameWriteAs(_loadedFor);
        return !isRetry || !local.HasLoadedWithin(cache.Definition.CheckInterval);
    }

    /// <summary>The loader logs a failure, after which the previous copy stays.</summary>
    private async Task LoadAsync(FetchResult found)
    {
        _loadedFor = found.Version;
        var load = local.LoadAsync(found.Reason ?? "the shared value is older than its copy");
        await load.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        // Another version may have arrived during the load.
        if (load.IsCompletedSuccessfully)
            OnFetched(fetcher.Last);
    }
}
