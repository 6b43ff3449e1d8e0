using AspireElection.Jobs;

namespace AspireElection.Tests.Histories;

/// <summary>
/// The simulated workload of a leader: it writes continuously to a fenced register, applies a migration once and warms
/// a cache periodically. It tracks its runs for the checkers.
/// </summary>
internal sealed class LeaderWork(History history, Node node, Plan plan, SeededRandom random)
{
    public const string Version = "1";
    public const double PeriodInLeaseDurations = 2.5;
    public const string Writer = "writer";
    public const string Effect = "migration";
    public const string RunOnceJob = "migrations";
    public const string PeriodicJob = "cache-warming";

    private readonly Connection _register = node.RegisterConnection!;
    private readonly Host _host = node.Host!;

    /// <summary>The runs of leader work (the writer and the jobs) that are in progress on this node.</summary>
    public List<WorkRun> Running { get; } = [];

    public TimeSpan Period => plan.LeaseDuration * PeriodInLeaseDurations;

    public IEnumerable<ILeaderJob> Jobs() =>
    [
        new Job(RunOnceJob, JobSchedule.Once(Version), MigrateAsync),
        new Job(PeriodicJob, JobSchedule.Every(Period), WarmAsync),
    ];

    public async Task WriteAsync(Leadership held)
    {
        var run = StartRun(Writer, held);
        try
        {
            await WriteUntilAsync(held, held.Resigning);
            switch (node.Plan.Work)
            {
                case WorkStyle.DrainsSlowly:
                    await PauseAsync(plan.DrainLimit * random.Between(0.2, 1.5), held.Lost);
                    break;
                case WorkStyle.IgnoresCancellation:
                    await WriteBeyondDrainLimitAsync(held);
                    await PauseAsync(plan.LeaseDuration * random.Between(0.1, 2.0), CancellationToken.None);
                    break;
                case WorkStyle.Throws:
                    throw new InvalidOperationException("Injected failure: the work throws when it is canceled.");
            }
        }
        finally
        {
            Running.Remove(run);
        }
    }

    private async Task WriteUntilAsync(Leadership held, CancellationToken until)
    {
        while (!until.IsCancellationRequested)
        {
            _ = SendAsync(held, "value");
            await PauseAsync(plan.LeaseDuration / 5, until);
        }
    }

    private async Task WriteBeyondDrainLimitAsync(Leadership held)
    {
        using var limit = new CancellationTokenSource(plan.DrainLimit, _host.Clock);
        using var until = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, held.Lost);
        await WriteUntilAsync(held, until.Token);
    }

    private async Task<JobOutcome> MigrateAsync(JobContext context, CancellationToken stopping)
    {
        var run = StartRun(RunOnceJob, context.Leadership);
        try
        {
            await Task.Delay(plan.LeaseDuration * random.Between(0.01, 0.5), _host.Clock, stopping);
            if (random.NextBool(0.1))
                throw new InvalidOperationException("Injected failure of a job run.");
            await SendAndWaitAsync(context.Leadership, Effect);
            return JobOutcome.Done;
        }
        finally
        {
            Running.Remove(run);
        }
    }

    private async Task<JobOutcome> WarmAsync(JobContext context, CancellationToken stopping)
    {
        var run = StartRun(PeriodicJob, context.Leadership);
        try
        {
            await Task.Delay(plan.LeaseDuration * random.Between(0.01, 0.5), _host.Clock, stopping);
            return JobOutcome.Done;
        }
        finally
        {
            Running.Remove(run);
        }
    }

    private WorkRun StartRun(string name, Leadership held)
    {
        var run = new WorkRun(name, node, _host, held, history.Time.Now);
        Running.Add(run);
        history.OnWorkStarted(run);
        return run;
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken token)
    {
        try
        {
            await Task.Delay(pause, _host.Clock, token);
        }
        catch (OperationCanceledException)
        {
            // Cancellation only ends the delay early; the caller checks its cancellation tokens next.
        }
    }

    private async Task SendAsync(Leadership held, string name)
    {
        try
        {
            await SendAndWaitAsync(held, name);
        }
        catch (Exception exception)
            when (exception is StaleTermException or StoreUnavailableException or TimeoutException)
        {
            // The write was rejected or lost. The checkers only consider writes that the fenced register accepted.
        }
    }

    private async Task SendAndWaitAsync(Leadership held, string name)
    {
        await _register.RequestAsync("write to the register", () => history.Register.Write(held.Term, name))
            .WaitAsync(plan.LeaseDuration, _host.Clock);
    }

    private sealed record Job(
        string Name, JobSchedule Schedule, Func<JobContext, CancellationToken, Task<JobOutcome>> Run) : ILeaderJob
    {
        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) => Run(context, stopping);
    }
}

/// <summary>A run of leader work that is in progress.</summary>
internal sealed record WorkRun(string Name, Node Node, Host Host, Leadership Leadership, long StartedAt);
