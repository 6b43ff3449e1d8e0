using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>Runs an election's jobs while this node leads: first those that run once, in the order of their registration, then the others concurrently.</summary>
internal sealed class LeaderJobs(IReadOnlyList<JobRun> jobs, ILedger ledger, TimeProvider clock, TimeSpan retryPeriod, ILogger logger)
{
    private volatile IReadOnlyList<JobLane> _lanes = [];
    private volatile Leadership? _held;

    /// <summary>Called when a run begins, or when none is due and all are planned. Must not block.</summary>
    public Action<Leadership> Begins { get; init; } = static _ => { };

    /// <summary>Restricts the jobs until the host has started. Null admits all.</summary>
    public JobAdmission? Admission { get; set; }

    /// <summary>In the order of their registration.</summary>
    public IReadOnlyList<JobRun> All => jobs;

    /// <summary>The clock by which jobs are due.</summary>
    public TimeProvider Clock => clock;

    /// <summary>Requests a run, which follows the current one if the job is running. Returns false if this node does not lead, is resigning or has no such job.</summary>
    public bool TryRun(string job) => _held is { ToldToStopBecause: null } && _lanes.Any(lane => lane.TryRun(job));

    /// <summary>Null if no job has that name.</summary>
    public JobRun? RunOf(string job) => jobs.FirstOrDefault(j => j.Name == job);

    public async Task RunAsync(Leadership leadership)
    {
        _lanes = [];
        _held = leadership;
        var stopping = leadership.Resigning;
        var entries = await ReadAsync(leadership.Term.Election, stopping);
        foreach (var job in jobs)
            await job.Settings.PollAsync(leadership.Term.Election);
        var plans = jobs.Select(job => PlanOf(job, leadership, entries)).ToList();
        var once = new JobLane([.. plans.Where(p => p.RunsOnce)], clock, retryPeriod, Admission);
        var waiting = plans.Where(p => !p.RunsOnce).Select(p => (p.Name, Lane: new JobLane([p], clock, retryPeriod))).ToList();
        _lanes = [.. waiting.Select(w => w.Lane), once];

        List<Task> running = [];
        using var subscription = Admission?.OnChange(once.Interrupt);
        while (true)
        {
            // Read before the jobs that run once catch up, so that none of them is overtaken.
            var admitsAll = Admission?.AdmitsAll != false;
            var admitted = waiting.FindAll(w => Admission?.Admits(w.Name) != false);
            await once.CatchUpAsync(stopping);
            if (plans.TrueForAll(p => !p.IsDue()))
                Begins(leadership);
            running.AddRange(admitted.Select(w => w.Lane.RunAsync(stopping)));
            waiting.RemoveAll(admitted.Contains);
            if (admitsAll || stopping.IsCancellationRequested)
                break;
            await once.WaitAsync(stopping);
        }

        await Task.WhenAll([.. running, once.RunAsync(stopping)]);
    }

    private JobPlan PlanOf(JobRun job, Leadership leadership, IReadOnlyDictionary<string, string> entries) =>
        new(job, new JobNotes(job.Name, leadership, ledger, clock, retryPeriod, logger), leadership, JobRecord.From(entries, job.Name), clock) { Begins = Begins };

    /// <summary>Without the records a job that runs once would be repeated, so this waits for the store as long as the term lasts.</summary>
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
                // The candidate logs the outage, and the term ends if it lasts.
                await Task.Delay(retryPeriod, clock, stopping);
            }
        }
    }
}
