using AspireElection.Telemetry;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>
/// Runs an election's jobs while this node leads: first the run-once jobs in registration order, then the others
/// concurrently.
/// </summary>
internal sealed class LeaderJobs(
    IReadOnlyList<JobRun> jobs, ILedger ledger, TimeProvider clock, TimeSpan retryPeriod, ILogger logger)
{
    private volatile List<JobLane> _lanes = [];
    private volatile IReadOnlyList<(JobRun Job, JobControl Control)> _controls = [];
    private volatile Leadership? _leadership;
    private volatile JobCommandPoller? _poller;

    /// <summary>
    /// Called when a job starts to run, or when all jobs are scheduled and none is due. Must not block.
    /// </summary>
    public Action<Leadership> OnJobsStarted { get; init; } = static _ => { };

    /// <summary>Creates the poller of a term from its stopping token. If null, the jobs ignore commands.</summary>
    public Func<CancellationToken, JobCommandPoller>? CreatePoller { get; init; }

    /// <summary>Called for each job at the start of a term, before it is planned.</summary>
    public Action<JobRecord, JobControl>? OnRecordRead { get; init; }

    /// <summary>The poller of the current or last term.</summary>
    public JobCommandPoller? Poller => _poller;

    /// <summary>The commands for each job, in the current or last term.</summary>
    public IReadOnlyList<(JobRun Job, JobControl Control)> Controls => _controls;

    /// <summary>Whether the current or last term has read its records and planned its runs.</summary>
    public bool IsPlanned => _lanes.Count > 0;

    /// <summary>Restricts which jobs may run until the host has started. Null allows all.</summary>
    public JobAdmission? Admission { get; set; }

    /// <summary>All jobs in registration order.</summary>
    public IReadOnlyList<JobRun> All => jobs;

    /// <summary>The clock by which jobs are due.</summary>
    public TimeProvider Clock => clock;

    /// <summary>
    /// Requests a run of a job, which follows the current run if there is one. Returns false if this node does not
    /// lead or is resigning, or if the job is unknown or may not run.
    /// </summary>
    public bool TryRun(string job) => _leadership is { StopReason: null } && _lanes.Any(lane => lane.TryRun(job));

    public async Task RunAsync(Leadership leadership)
    {
        _lanes = [];
        _leadership = leadership;
        var stopping = leadership.Resigning;
        var poller = _poller = CreatePoller?.Invoke(stopping);
        // The commands are read concurrently with the job records, so that they do not delay a failover.
        var commands = poller?.TryReadAsync();
        var entries = await ReadAsync(leadership.Term.Election, stopping);
        foreach (var job in jobs)
            await job.Settings.PollAsync(leadership.Term.Election);
        var controls = jobs.Select(job =>
            (Job: job, Control: new JobControl(JobControlRecord.From(entries, job.Name), job.IsService))).ToList();
        await (poller?.InitializeAsync(controls, commands!) ?? Task.CompletedTask);
        _controls = controls;
        controls.ForEach(c => OnRecordRead?.Invoke(JobRecord.From(entries, c.Job.Name), c.Control));
        var plans = controls.ConvertAll(c => CreatePlan(c.Job, c.Control, leadership, entries));
        var once = new JobLane([.. plans.Where(p => p.RunsOnce)], clock, retryPeriod, Admission);
        var waiting =
            plans.Where(p => !p.RunsOnce).Select(p => (p.Name, Lane: new JobLane([p], clock, retryPeriod))).ToList();
        List<JobLane> lanes = [.. waiting.Select(w => w.Lane), once];
        _lanes = lanes;
        // A handover does not wait for a poll in progress.
        _ = poller?.RunAsync(onChanged: () => lanes.ForEach(lane => lane.Interrupt()));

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

    private JobPlan CreatePlan(
        JobRun job, JobControl control, Leadership leadership, IReadOnlyDictionary<string, string> entries) =>
        new(
            job,
            new JobStateWriter(job.Name, leadership, ledger, clock, retryPeriod, logger),
            leadership,
            JobRecord.From(entries, job.Name),
            clock,
            control)
        { OnRunStarting = OnJobsStarted };

    /// <summary>
    /// Reads the job records, retrying for as long as the term lasts. Without them, a run-once job would be repeated.
    /// </summary>
    private async Task<IReadOnlyDictionary<string, string>> ReadAsync(string election, CancellationToken stopping)
    {
        var hasWarned = false;
        while (true)
        {
            try
            {
                return await ledger.ReadAsync(election, JobState.KeyPrefix, stopping);
            }
            catch (Exception exception) when (!stopping.IsCancellationRequested)
            {
                // The candidate logs a store outage, and the term ends if the outage persists. A damaged ledger is no
                // outage, so nothing else explains why the jobs do not run.
                if (!hasWarned && exception is StoreUnavailableException { IsUnsuitable: true })
                {
                    hasWarned = true;
                    ElectionLog.LedgerUnreadable(logger, election, exception.Message);
                }

                await Task.Delay(retryPeriod, clock, stopping);
            }
        }
    }
}
