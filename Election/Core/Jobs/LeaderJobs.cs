using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>
/// Runs an election's jobs while this node leads: first the run-once jobs in registration order, then the others
/// concurrently.
/// </summary>
internal sealed class LeaderJobs(
    IReadOnlyList<JobRun> jobs, ILedger ledger, TimeProvider clock, TimeSpan retryPeriod, ILogger logger)
{
    private volatile IReadOnlyList<JobLane> _lanes = [];
    private volatile Leadership? _leadership;

    /// <summary>
    /// Called when a job starts to run, or when all jobs are scheduled and none is due. Must not block.
    /// </summary>
    public Action<Leadership> OnJobsStarted { get; init; } = static _ => { };

    /// <summary>Restricts which jobs may run until the host has started. Null allows all.</summary>
    public JobAdmission? Admission { get; set; }

    /// <summary>All jobs in registration order.</summary>
    public IReadOnlyList<JobRun> All => jobs;

    /// <summary>The clock by which jobs are due.</summary>
    public TimeProvider Clock => clock;

    /// <summary>
    /// Requests a run of a job, which follows the current run if there is one. Returns false if this node does not
    /// lead, is resigning or has no such job.
    /// </summary>
    public bool TryRun(string job) => _leadership is { StopReason: null } && _lanes.Any(lane => lane.TryRun(job));

    /// <summary>Returns the job with that name, or null if there is none.</summary>
    public JobRun? Find(string job) => jobs.FirstOrDefault(j => j.Name == job);

    public async Task RunAsync(Leadership leadership)
    {
        _lanes = [];
        _leadership = leadership;
        var stopping = leadership.Resigning;
        var entries = await ReadAsync(leadership.Term.Election, stopping);
        foreach (var job in jobs)
            await job.Settings.PollAsync(leadership.Term.Election);
        var plans = jobs.Select(job => CreatePlan(job, leadership, entries)).ToList();
        var once = new JobLane([.. plans.Where(p => p.RunsOnce)], clock, retryPeriod, Admission);
        var waiting =
            plans.Where(p => !p.RunsOnce).Select(p => (p.Name, Lane: new JobLane([p], clock, retryPeriod))).ToList();
        _lanes = [.. waiting.Select(w => w.Lane), once];

        List<Task> running = [];
        using var subscription = Admission?.OnChange(once.Interrupt);
        while (true)
        {
            // Read which jobs are admitted before the run-once jobs catch up, so that no other job starts ahead of
            // them.
            var admitsAll = Admission?.AdmitsAll != false;
            var admitted = waiting.FindAll(w => Admission?.Admits(w.Name) != false);
            await once.CatchUpAsync(stopping);
            if (plans.TrueForAll(p => !p.IsDue()))
                OnJobsStarted(leadership);
            running.AddRange(admitted.Select(w => w.Lane.RunAsync(stopping)));
            waiting.RemoveAll(admitted.Contains);
            if (admitsAll || stopping.IsCancellationRequested)
                break;
            await once.WaitAsync(stopping);
        }

        await Task.WhenAll([.. running, once.RunAsync(stopping)]);
    }

    private JobPlan CreatePlan(JobRun job, Leadership leadership, IReadOnlyDictionary<string, string> entries) =>
        new(
            job,
            new JobStateWriter(job.Name, leadership, ledger, clock, retryPeriod, logger),
            leadership,
            JobRecord.From(entries, job.Name),
            clock)
        { OnRunStarting = OnJobsStarted };

    /// <summary>
    /// Reads the job records, retrying for as long as the term lasts. Without them, a run-once job would be repeated.
    /// </summary>
    private async Task<IReadOnlyDictionary<string, string>> ReadAsync(string election, CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                return await ledger.ReadAsync(election, JobState.KeyPrefix, stopping);
            }
            catch (Exception) when (!stopping.IsCancellationRequested)
            {
                // The candidate logs the store outage, and the term ends if the outage persists.
                await Task.Delay(retryPeriod, clock, stopping);
            }
        }
    }
}
