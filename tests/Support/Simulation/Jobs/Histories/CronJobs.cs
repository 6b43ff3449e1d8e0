using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Jobs.Audit;
using AspireElection.Tests.Partitions.Histories;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>
/// The cron jobs of each process of a cluster, with an audit trail for each. The leader and each tenant have a frequent
/// job that runs every occurrence, and an hourly one that is due during the history.
/// </summary>
internal sealed class CronJobs(Cluster cluster, JobRetry retry)
{
    /// <summary>The lease durations in which a healthy cluster applies a change.</summary>
    public const double SettlingLeases = 2;

    private readonly double _hourlyDelay = cluster.Random.Between(2.5, 8);

    /// <summary>The trails, from the start of the first process.</summary>
    public List<AuditTrail> Trails { get; } = [];

    public List<PartitionKey> Tenants { get; } = [new("north"), new("south")];

    public double FailureRate { get; set; }

    /// <summary>The wall clock, on which all processes agree.</summary>
    public DateTimeOffset Now => cluster.Processes[0].Host.Clock.GetUtcNow();

    public List<WorkDefinition> DefineLeaderWork(ClusterProcess process) =>
        [.. GetTrails(process).Where(trail => !trail.IsPartitioned).Select(trail => Define(process, trail))];

    public IEnumerable<PartitionDefinition> DefinePartitionedJobs(ClusterProcess process) =>
        from trail in GetTrails(process)
        where trail.IsPartitioned
        select new PartitionDefinition(Define(process, trail), Count: 0, _ => ReturnKeysAsync(trail), new());

    private List<AuditTrail> GetTrails(ClusterProcess process)
    {
        if (Trails.Count > 0)
            return Trails;

        var clock = process.Host.Clock;
        var due = clock.GetUtcNow().AddTicks(cluster.Ticks(_hourlyDelay));
        var frequent = new JobBuild(new("*/7 * * * * *"), Owes: true);
        var hourly = new JobBuild(new($"{due.Second} {due.Minute} * * * *"), Owes: false);
        Add("close", frequent, isPartitioned: false);
        Add("report", hourly, isPartitioned: false);
        Add("bill", frequent, isPartitioned: true);
        Add("remind", hourly, isPartitioned: true);
        return Trails;

        void Add(string job, JobBuild build, bool isPartitioned)
        {
            var settlingTime = TimeSpan.FromTicks(cluster.Ticks(SettlingLeases));
            Trails.Add(new(job, isPartitioned, settlingTime, clock.GetUtcNow)
            {
                HasUnlimitedRetries = retry.MaxRetries != 0,
            });
            Trails[^1].OnProcessStarting(build);
        }
    }

    private Task<IEnumerable<PartitionKey>> ReturnKeysAsync(AuditTrail trail)
    {
        trail.OnKeysReturned(Tenants);
        return Task.FromResult<IEnumerable<PartitionKey>>([.. Tenants]);
    }

    private JobDefinition Define(ClusterProcess process, AuditTrail trail)
    {
        var clock = process.Host.Clock;
        var definition = new TestJob(trail.Job, trail.Builds[0].Value.ToJobSchedule(), async (context, stopping) =>
        {
            var attempt = trail.OnAttemptStarted(context);
            cluster.History.Log.Note($"{process} runs {trail.Job} {attempt.Key} for {attempt.Occurrence:T}");
            var duration = TimeSpan.FromSeconds(cluster.Random.Pick(0.001, 0.3, 2));
            // A process that crashes does not return here.
            attempt.End = trail.Now + duration + TimeSpan.FromSeconds(1);
            await clock.PauseAsync(duration, stopping);
            var fails = stopping.IsCancellationRequested || cluster.Random.NextBool(FailureRate);
            trail.OnAttemptEnded(attempt, fails ? AttemptOutcome.Failed : AttemptOutcome.Succeeded);
            stopping.ThrowIfCancellationRequested();
            return fails ? throw new IOException("No route.") : JobOutcome.Done;
        });
        return new JobDefinition(
            definition with { Retry = retry }, Tests.Histories.History.Election, clock, NullLogger.Instance);
    }
}
