using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Records a <see cref="JobCatalog"/> for each term. A handover never waits for it.</summary>
/// <param name="jobs">The jobs of this build.</param>
/// <param name="ledger">The election's ledger.</param>
/// <param name="throttle">Limits concurrent requests when a process wins many elections together.</param>
/// <param name="retryPeriod">The delay before a failed write of the job catalog is retried.</param>
/// <param name="clock">The election's clock.</param>
/// <param name="jobClock">The clock of the jobs.</param>
internal sealed class JobCatalogWriter(
    IReadOnlyList<WorkDefinition> jobs,
    ILedger ledger,
    SemaphoreSlim throttle,
    TimeSpan retryPeriod,
    TimeProvider clock,
    TimeProvider jobClock)
{
    /// <summary>Delays writing the job catalog, so that the jobs of a new term start first.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(500);

    public Task StartAsync(Leadership leadership)
    {
        _ = RecordAsync(leadership);
        return Task.CompletedTask;
    }

    private async Task RecordAsync(Leadership leadership)
    {
        for (var pause = Delay; ; pause = retryPeriod)
        {
            await clock.PauseAsync(pause, leadership.Stopping);
            if (leadership.Stopping.IsCancellationRequested || await TryRecordAsync(leadership))
                return;
        }
    }

    private async Task<bool> TryRecordAsync(Leadership leadership)
    {
        await throttle.WaitAsync(CancellationToken.None);
        try
        {
            using var call = leadership.Isolate(leadership.Stopping);
            // An election that never had a job needs no job catalog.
            if (jobs.Count > 0 ||
                (await ledger.ReadAsync(leadership.Term.Election, JobState.KeyPrefix, call.Token)).Count > 0)
            {
                var versions = jobs.ToDictionary(job => job.Name, job => job.Schedule?.Version);
                var catalog = new JobCatalog(leadership.Token, versions) { At = jobClock.GetUtcNow() };
                await ledger.WriteAsync(leadership.Term, JobCatalog.Key, catalog.ToJson(), call.Token);
            }

            return true;
        }
        catch (Exception exception)
        {
            // Retry only a store outage, which the candidate logs. Any other failure would repeat, and readers work
            // without a job catalog.
            return exception is not StoreUnavailableException;
        }
        finally
        {
            throttle.Release();
        }
    }
}
