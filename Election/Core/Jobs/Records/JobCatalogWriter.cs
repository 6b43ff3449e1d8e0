using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Records a <see cref="JobCatalog"/> for each term. A handover never waits for it.</summary>
/// <param name="jobs">The jobs of this build.</param>
/// <param name="ledger">The election's ledger.</param>
/// <param name="throttle">Limits concurrent requests when a process wins many elections together.</param>
/// <param name="retryPeriod">The delay after a failure.</param>
internal sealed class JobCatalogWriter(IReadOnlyList<JobRun> jobs, ILedger ledger, SemaphoreSlim throttle, TimeSpan retryPeriod)
{
    /// <summary>Lets the jobs of a new term start first.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(500);

    public Task BeginAsync(Leadership held)
    {
        _ = RecordAsync(held);
        return Task.CompletedTask;
    }

    private async Task RecordAsync(Leadership held)
    {
        for (var pause = Delay; ; pause = retryPeriod)
        {
            await BootClock.Instance.PauseAsync(pause, held.Resigning);
            if (held.Resigning.IsCancellationRequested || await TryRecordAsync(held))
                return;
        }
    }

    private async Task<bool> TryRecordAsync(Leadership held)
    {
        await throttle.WaitAsync(CancellationToken.None);
        try
        {
            // An election that never had a job needs no catalog.
            if (jobs.Count > 0 || (await ledger.ReadAsync(held.Term.Election, JobState.KeyPrefix, held.Resigning)).Count > 0)
            {
                var catalog = new JobCatalog(held.Token, jobs.ToDictionary(job => job.Name, job => job.Settings.Schedule.Version));
                await ledger.WriteAsync(held.Term, JobCatalog.Key, catalog.ToJson(), held.Resigning);
            }

            return true;
        }
        catch (Exception exception)
        {
            // The candidate logs an outage. Any other failure would repeat, and readers work without a catalog.
            return exception is not StoreUnavailableException;
        }
        finally
        {
            throttle.Release();
        }
    }
}
