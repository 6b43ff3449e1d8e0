using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>Gets a value for a replica without a usable copy: from Redis, the leader's run or its own loader.</summary>
internal sealed class ColdRead<T>(
    CacheContext<T> cache, CacheFetcher<T> fetcher, CacheCheck<T> check, LocalLoader<T> local)
{
    private readonly Task<WarmCacheEntry<T>> _arrival = cache.Copy.WhenUsableAsync();
    private readonly RunPatience<T> _patience = new(cache);

    /// <param name="obstacle">Why it is useless to wait for a run, if the caller knows.</param>
    public async Task<WarmCacheEntry<T>> RunAsync(string? obstacle)
    {
        await cache.Node.Context.Threads.YieldAsync();
        if (_arrival.IsCompleted)
            return await _arrival;

        await (local.RecentFailure ?? Task.CompletedTask);
        var fetch = fetcher.FetchAsync();
        var hasResponded = await fetch.CompletesWithinAsync(RunPatience<T>.ResponseTime, cache.Clock, cache.Stopping);
        var found = hasResponded ? await fetch : FetchResult.NoResponse;
        // If Redis has the value, the node need not campaign ahead of its host.
        if (!_arrival.IsCompleted && obstacle is null)
        {
            cache.Stopping.ThrowIfCancellationRequested();
            await cache.Job.CampaignDuringAsync(async () => obstacle = await WaitForRunAsync(new(found)));
        }

        // The shared value may still arrive first.
        if (!_arrival.IsCompleted)
            await Task.WhenAny(_arrival, local.LoadAsync(obstacle!)).Unwrap();

        return await _arrival;
    }

    /// <summary>Returns why the replica has to load for itself, or null if a value has arrived.</summary>
    private async Task<string?> WaitForRunAsync(CheckResult last)
    {
        _patience.ExpectStart();
        var checking = check.RunAsync();
        while (!cache.LoadsWithoutLeader)
        {
            if (await _arrival.CompletesWithinAsync(RunPatience<T>.PollInterval, cache.Clock, cache.Stopping))
                return null;

            cache.Stopping.ThrowIfCancellationRequested();
            // A check that hangs must not extend the wait.
            if (checking.IsCompleted)
            {
                last = await checking;
                checking = check.RunAsync();
            }

            if (FindObstacle(last) is { } obstacle && cache.MayLoad)
                return obstacle;

            if (_patience.HasTimedOut && !cache.MayLoad)
                throw _patience.CreateTimeout("has no value", last.Value.Reason);
        }

        return RunPatience<T>.NoLeader;
    }

    private string? FindObstacle(CheckResult last)
    {
        var whyNoRunComes = _patience.FindWhyNoRunComes(last.Job);
        if (last.Value.Reason is { } reason && !check.NeedsRun(last.Value))
            return reason;

        if (_patience.HasTimedOut || last.Job?.RunningFor >= cache.Definition.Options.ReadTimeout)
            return $"the leader has not loaded it within {cache.Definition.ReadTimeoutText}";

        return last.Job?.Outlook switch
        {
            RunOutlook.Suspended => "its job is paused or disabled",
            RunOutlook.Failing => "its job has failed",
            RunOutlook.Idle => "the requested run has left no value in Redis",
            _ => whyNoRunComes,
        };
    }
}
