using AspireElection.Jobs;

namespace AspireElection.Caching;

/// <summary>
/// Repeats a run that could not reach Redis as soon as Redis responds. The job's backoff would otherwise keep the edits
/// of an outage from the other replicas for minutes.
/// </summary>
internal sealed class MissedRun<T>(CacheContext<T> cache)
{
    private volatile bool _isPending;

    public bool IsPending => _isPending;

    /// <summary>Records that a run has ended before its load, because Redis was unavailable.</summary>
    public void Record()
    {
        _isPending = true;
        cache.CheckNow.Set();
    }

    public void Clear() => _isPending = false;

    /// <summary>Never throws. If it cannot decide yet, the run stays pending.</summary>
    public async Task RepeatAsync()
    {
        if (!_isPending)
            return;

        try
        {
            var job = await cache.Job.ObserveAsync(cache.Stopping);
            // The failure may not be recorded yet.
            if (job.Outlook == RunOutlook.Running)
                return;

            Clear();
            if (job.Outlook == RunOutlook.Failing)
                await cache.RequestRunAsync(unlessSince: job);
        }
        catch (Exception)
        {
            // The election logs an outage of its store.
            _isPending = true;
        }
    }
}
