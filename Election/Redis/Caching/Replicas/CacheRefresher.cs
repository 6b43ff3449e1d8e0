using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>
/// Gets a value whose load began after a call. It stores a run request, and waits for a copy whose version names that
/// request or a later one, so it compares no clocks.
/// </summary>
internal sealed class CacheRefresher<T>
{
    /// <summary>A burst of calls becomes one request, however fast the store and the load are.</summary>
    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(10);

    private readonly CacheContext<T> _cache;
    private readonly CacheFetcher<T> _fetcher;
    private readonly LocalLoader<T> _local;
    private readonly NextCall<long> _request;
    private readonly NextCall<CheckResult> _poll;

    public CacheRefresher(CacheContext<T> cache, CacheFetcher<T> fetcher, LocalLoader<T> local)
    {
        _cache = cache;
        _fetcher = fetcher;
        _local = local;
        _request = new(() => cache.RequestRunAsync(), () => cache.Clock.PauseAsync(GatherTime, cache.Stopping));
        _poll = new(PollAsync, () => cache.Clock.PauseAsync(RunPatience<T>.PollInterval, cache.Stopping));
    }

    /// <param name="obstacle">Why it is useless to wait for a run, if the caller knows.</param>
    public async Task<WarmCacheEntry<T>> RunAsync(string? obstacle)
    {
        var patience = new RunPatience<T>(_cache);
        var requesting = _request.JoinAsync();
        if (!await CompletesInTimeAsync(requesting, patience))
            throw patience.CreateTimeout("is not refreshed", "the election's store has not responded");

        var request = await requesting;
        if (obstacle is not null)
            return await LoadLocallyAsync(request, obstacle);

        WarmCacheEntry<T>? entry = null;
        await _cache.Job.CampaignDuringAsync(async () => entry = await WaitForRunAsync(request, patience));
        return entry!;
    }

    private async Task<WarmCacheEntry<T>> WaitForRunAsync(long request, RunPatience<T> patience)
    {
        patience.ExpectStart();
        JobObservation? earlier = null;
        string? reason = null;
        var isDone = false;
        var poll = _poll.JoinAsync();
        while (true)
        {
            var nextCopy = _cache.Copy.Next;
            if (FindCopy(request) is { } entry)
                return entry;

            if (!await CompletesInTimeAsync(Task.WhenAny(nextCopy, poll), patience))
                throw patience.CreateTimeout("is not refreshed", reason ?? "the run has not ended");

            if (!poll.IsCompleted || FindCopy(request) is not null)
                continue;

            var (value, job) = await poll;
            isDone = isDone || value.Version?.Request >= request || HasSucceeded(job, earlier, request);
            // A leader of an earlier release names no request, so only the job's record shows the end of its run.
            var isUnnamed = value is { State: SharedValueState.Current, Version.Request: null };
            if (isDone && isUnnamed && _cache.Copy.Usable is { } fetched)
                return fetched;

            var whyNoRunComes = patience.FindWhyNoRunComes(job);
            reason = whyNoRunComes ?? value.Reason;
            if (_cache.MayLoad && NeedsOwnLoad(value, isDone, whyNoRunComes is null))
                return await LoadLocallyAsync(request, reason!);

            earlier = job ?? earlier;
            poll = _poll.JoinAsync();
        }
    }

    private static bool NeedsOwnLoad(FetchResult value, bool isDone, bool isRunExpected) => value.State switch
    {
        SharedValueState.Unusable => isDone || !isRunExpected,
        SharedValueState.Missing => !isRunExpected,
        _ => false,
    };

    /// <exception cref="InvalidOperationException">The run has ended without a value.</exception>
    private bool HasSucceeded(JobObservation? job, JobObservation? earlier, long request)
    {
        // A leader closes the requests of a disabled job without a run.
        if (job is null || job.Job.Record.Control.IsDisabled)
            return false;

        var failure = $"The cache '{_cache.Name}' is not refreshed, because its run";
        var state = job.Job.Record.State;
        return job.FindOutcome(request, earlier) switch
        {
            PastRun.Done => true,
            PastRun.Canceled => throw new InvalidOperationException($"{failure} was canceled."),
            PastRun.Failed =>
                throw new InvalidOperationException($"{failure} failed on {state?.LastNode}: {state?.LastError}"),
            _ => false,
        };
    }

    private WarmCacheEntry<T>? FindCopy(long request) =>
        _cache.Copy.Usable is { } entry && entry.Version.Request >= request ? entry : null;

    private async Task<WarmCacheEntry<T>> LoadLocallyAsync(long request, string reason)
    {
        // A load that is running may have begun before the request, and a shared value may overtake the next one.
        const int MaxLoads = 3;
        for (var load = 0; load < MaxLoads; load++)
        {
            await _local.LoadAsync(reason);
            if (FindCopy(request) is { } entry)
                return entry;
        }

        throw new InvalidOperationException(
            $"The cache '{_cache.Name}' is not refreshed, because the leader keeps writing values that may be older.");
    }

    /// <summary>Reads the job first, so that the value is at least as new as the outcome.</summary>
    private async Task<CheckResult> PollAsync()
    {
        JobObservation? job = null;
        try
        {
            job = await _cache.Job.ObserveAsync(_cache.Stopping);
        }
        catch (Exception)
        {
            // The election logs an outage of its store, and the value may still arrive.
        }

        return new(await _fetcher.FetchAsync(), job);
    }

    private async Task<bool> CompletesInTimeAsync(Task task, RunPatience<T> patience)
    {
        var hasCompleted = await task.CompletesWithinAsync(patience.Remaining, _cache.Clock, _cache.Stopping);
        _cache.Stopping.ThrowIfCancellationRequested();
        return hasCompleted;
    }
}
