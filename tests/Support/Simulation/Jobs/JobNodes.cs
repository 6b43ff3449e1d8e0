using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Jobs;

/// <summary>Creates candidates with jobs in one simulated world.</summary>
internal sealed class JobNodes(SimulatedWorld world, ILogger? log = null)
{
    public Nodes Nodes { get; } = new(world, log);

    /// <summary>The start time of each job run, in simulated seconds.</summary>
    public List<double> StartTimes { get; } = [];

    public Candidate Create(string nodeId, params ILeaderJob[] jobs) =>
        CreateIntercepted(nodeId, world.Clock, jobs).Candidate;

    public async Task<Candidate> StartLeaderAsync(string nodeId, params ILeaderJob[] jobs)
    {
        var node = Create(nodeId, jobs);
        await node.UntilLeadingAsync();
        return node;
    }

    /// <summary>Creates a candidate and returns it with the interceptor of its store calls.</summary>
    /// <param name="nodeId">The ID of the node.</param>
    /// <param name="clock">The clock that schedules the jobs.</param>
    /// <param name="jobs">The jobs that the node runs while it leads.</param>
    public (Candidate Candidate, InterceptedStore Interceptor) CreateIntercepted(
        string nodeId, TimeProvider clock, params ILeaderJob[] jobs)
    {
        var (candidate, interceptor) = Nodes.New(nodeId);
        AddJobs(candidate, jobs, clock);
        return (candidate, interceptor);
    }

    /// <summary>Gives a candidate jobs, as a host would.</summary>
    public static void AddJobs(
        Candidate candidate,
        IEnumerable<ILeaderJob> jobs,
        TimeProvider? clock = null,
        Action<Leadership>? onPlanned = null,
        ILedger? ledger = null)
    {
        clock ??= candidate.Context.Clock;
        List<WorkDefinition> work =
            [.. jobs.Select(job => new JobDefinition(job, candidate.Election, clock, NullLogger.Instance))];
        var context = candidate.Work.CreateContext(work, clock) with { Ledger = ledger ?? candidate.Context.Store };
        var runner = new WorkRunner(context, work) { OnPlanned = onPlanned };
        candidate.Work.Attach(() => new Workload(context, Leader: runner));
        candidate.AddWork(runner.RunAsync);
    }

    /// <summary>Starts a candidate, and returns it with the interceptor of its store calls.</summary>
    public async Task<(Candidate Candidate, InterceptedStore Interceptor)> StartControlledAsync(
        string nodeId, params ILeaderJob[] jobs)
    {
        var (candidate, interceptor) = CreateIntercepted(nodeId, world.Clock, jobs);
        await candidate.StartAsync();
        await world.DelayAsync(TimeSpan.FromMilliseconds(1));
        return (candidate, interceptor);
    }

    public async Task<JobState> StateAsync(string job = "job") =>
        (await JobState.ReadAllAsync(Nodes.Store, Nodes.Election, default)).Single(s => s.Job == job);

    public static TestJob Once(string name, Action<JobContext> run) => new(name, JobSchedule.Once("1"), (context, _) =>
    {
        run(context);
        return Task.FromResult(JobOutcome.Done);
    });

    public static TestJob Every(string name, int seconds, Action run) =>
        Once(name, _ => run()) with { Schedule = JobSchedule.Every(TimeSpan.FromSeconds(seconds)) };

    /// <summary>Creates a job body that runs for the given duration unless it is canceled.</summary>
    public Func<JobContext, CancellationToken, Task<JobOutcome>> RunFor(TimeSpan duration) => async (_, stopping) =>
    {
        RecordStart();
        await Task.Delay(duration, world.Clock, stopping);
        return JobOutcome.Done;
    };

    public void RecordStart() => StartTimes.Add(TimeSpan.FromTicks(world.Clock.Now).TotalSeconds);

    public static TestJob Every(string name, int seconds, Func<JobContext, CancellationToken, Task<JobOutcome>> run) =>
        new(name, JobSchedule.Every(TimeSpan.FromSeconds(seconds)), run);
}

internal sealed record TestJob(
    string Name, JobSchedule Schedule, Func<JobContext, CancellationToken, Task<JobOutcome>> Run) : ILeaderJob
{
    public JobRetry Retry { get; init; } = JobRetry.Default;

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) => Run(context, stopping);
}
