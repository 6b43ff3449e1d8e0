using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>What one check has found.</summary>
/// <param name="Value">The state of the shared value.</param>
/// <param name="Job">For a missing value, whether the leader will load it. Null if a run may still start.</param>
internal sealed record CheckResult(FetchResult Value, JobObservation? Job = null);

/// <summary>Fetches the shared value, and requests a run of the job if that would provide a usable one.</summary>
internal sealed class CacheCheck<T>(CacheContext<T> cache, CacheFetcher<T> fetcher)
{
    private readonly SharedCall<CheckResult> _check = new();
    private long _nextRequestAt = long.MinValue;
    private WarmCacheEntry<T>? _copyAtRequest;
    private CacheVersion? _replaced;

    /// <summary>A replica requests one run per period, until it has seen a shared value again.</summary>
    private bool MayRequest => cache.Clock.GetTimestamp() >= _nextRequestAt ||
        (cache.Copy.Latest is { IsShared: true } copy && copy != _copyAtRequest);

    /// <summary>Never throws. Concurrent callers share one check.</summary>
    public Task<CheckResult> RunAsync() => _check.JoinAsync(CheckAsync);

    /// <summary>Only the leader's own build can replace a value whose description does not cover it.</summary>
    public bool NeedsRun(FetchResult value) => cache.Definition.HasLoader && !cache.Job.IsExcluded && value switch
    {
        { State: SharedValueState.Missing } => true,
        { State: SharedValueState.Unusable } => value.Version!.Term < cache.Node.Leadership?.Token,
        _ => false,
    };

    private async Task<CheckResult> CheckAsync()
    {
        var value = await fetcher.FetchAsync();
        try
        {
            return NeedsRun(value) ? await DemandRunAsync(value) : new(value);
        }
        catch (Exception)
        {
            // The election logs an outage of its store. A run may still start, and the next check tries again.
            return new(value);
        }
    }

    private async Task<CheckResult> DemandRunAsync(FetchResult value)
    {
        var job = await cache.Job.ObserveAsync(cache.Stopping);
        if (job.Outlook is RunOutlook.Running or RunOutlook.Expected)
            return new(value, job);

        // A run may have ended since the first fetch. Any later run follows from a request, which replaces this one.
        value = await fetcher.FetchAsync();
        if (!NeedsRun(value))
            return new(value);

        var isFirstAsLeader = value.State == SharedValueState.Unusable && !value.Version!.IsSameWriteAs(_replaced);
        if (job.Outlook != RunOutlook.Idle || !(MayRequest || isFirstAsLeader))
            return new(value, job);

        _copyAtRequest = cache.Copy.Latest;
        _nextRequestAt = long.MinValue;
        await cache.RequestRunAsync(unlessSince: job);
        _nextRequestAt = cache.Clock.After(cache.Definition.Period);
        _replaced = value.Version;
        return new(value);
    }
}
