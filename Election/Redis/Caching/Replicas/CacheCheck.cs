using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>What one check has found.</summary>
/// <param name="Value">The state of the shared value.</param>
/// <param name="Run">For a missing value, whether the leader will load it.</param>
internal sealed record CheckResult(SharedValueState Value, RunOutlook? Run = null)
{
    /// <summary>Why it is useless to wait for the leader, or null.</summary>
    public string? Obstacle => this switch
    {
        { Value: SharedValueState.Unavailable } => "Redis is unavailable",
        { Value: SharedValueState.Unreadable } => "the shared value cannot be parsed",
        { Run: RunOutlook.Suspended } => "its job is paused or disabled",
        { Run: RunOutlook.Failing } => "its job has failed",
        { Run: RunOutlook.Idle } => "the requested run has left no value in Redis",
        _ => null,
    };
}

/// <summary>Fetches the shared value, and requests a run of the job if it is missing.</summary>
internal sealed class CacheCheck<T>(CacheContext<T> cache, CacheTransfer<T> transfer)
{
    private readonly SharedCall<CheckResult> _check = new();
    private long _nextRequestAt = long.MinValue;
    private WarmCacheEntry<T>? _copyAtRequest;

    /// <summary>A replica requests one run per period, until it has seen a shared value again.</summary>
    private bool MayRequest => cache.Clock.GetTimestamp() >= _nextRequestAt ||
        (cache.Copy.Latest is { Version: not null } copy && copy != _copyAtRequest);

    /// <summary>Never throws. Concurrent callers share one check.</summary>
    public Task<CheckResult> RunAsync() => _check.JoinAsync(CheckAsync);

    private async Task<CheckResult> CheckAsync()
    {
        var value = await transfer.FetchAsync();
        if (value != SharedValueState.Missing)
            return new(value);

        try
        {
            return await DemandRunAsync();
        }
        catch (Exception)
        {
            // The election logs an outage of its store. A run may still start, and the next check tries again.
            return new(value, RunOutlook.Expected);
        }
    }

    private async Task<CheckResult> DemandRunAsync()
    {
        using var untraced = Untraced.StartRequest();
        var job = await cache.Job.ObserveAsync(cache.Stopping);
        if (job.Outlook is RunOutlook.Running or RunOutlook.Expected)
            return new(SharedValueState.Missing, job.Outlook);

        // A run may have ended since the first fetch. Any later run follows from a request, which replaces this one.
        var value = await transfer.FetchAsync();
        if (value != SharedValueState.Missing)
            return new(value);

        if (job.Outlook != RunOutlook.Idle || !MayRequest)
            return new(value, job.Outlook);

        _copyAtRequest = cache.Copy.Latest;
        _nextRequestAt = long.MinValue;
        await cache.Job.RequestRunAsync(job, cache.Stopping);
        _nextRequestAt = cache.Clock.After(cache.Definition.Period);
        return new(value, RunOutlook.Expected);
    }
}
