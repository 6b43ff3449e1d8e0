using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Partitions.Histories;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>
/// The cron jobs of each process of a cluster, and the occurrences for which they have succeeded. The leader and each
/// tenant have a frequent job that runs every occurrence, and an hourly one that is due during the history.
/// </summary>
internal sealed class CronJobs(Cluster cluster, JobRetry retry)
{
    private static readonly JobSchedule Frequent = JobSchedule.Cron("*/7 * * * * *").RunEveryOccurrence();

    private readonly double _hourlyDelay = cluster.Random.Between(2.5, 8);
    private readonly HashSet<(string Job, string? Key, DateTimeOffset Time)> _succeeded = [];
    private JobSchedule? _hourly;

    public static IReadOnlyList<CronJob> All { get; } =
    [
        new("close", IsPartitioned: false, Owes: true),
        new("report", IsPartitioned: false, Owes: false),
        new("bill", IsPartitioned: true, Owes: true),
        new("remind", IsPartitioned: true, Owes: false),
    ];

    public List<PartitionKey> Tenants { get; } = [new("north"), new("south")];

    public double FailureRate { get; set; }

    /// <summary>The wall clock, on which all processes agree.</summary>
    public DateTimeOffset Now => cluster.Processes[0].Host.Clock.GetUtcNow();

    public List<WorkDefinition> DefineLeaderWork(ClusterProcess process) =>
        [.. All.Where(job => !job.IsPartitioned).Select(job => Define(process, job))];

    public IEnumerable<PartitionDefinition> DefinePartitionedJobs(ClusterProcess process) =>
        from job in All
        where job.IsPartitioned
        select new PartitionDefinition(
            Define(process, job), Count: 0, _ => Task.FromResult<IEnumerable<PartitionKey>>([.. Tenants]), new());

    /// <summary>Lists the occurrences from one time until before another for which no attempt has returned.</summary>
    public IEnumerable<(string? Key, DateTimeOffset Time)> ListUnsuccessful(
        CronJob job, DateTimeOffset first, DateTimeOffset end)
    {
        var schedule = ScheduleOf(job, Now);
        for (var time = schedule.NextAfter(first)!.Value; time < end; time = schedule.NextAfter(time)!.Value)
        {
            var tenants = Tenants.Where(tenant => !(time < tenant.Begins || time >= tenant.Ends));
            foreach (var key in job.IsPartitioned ? tenants.Select(string? (tenant) => tenant.Key) : [null])
            {
                if (!_succeeded.Contains((job.Name, key, time)))
                    yield return (key, time);
            }
        }
    }

    private JobSchedule ScheduleOf(CronJob job, DateTimeOffset now)
    {
        var due = now.AddTicks(cluster.Ticks(_hourlyDelay));
        _hourly ??= JobSchedule.Cron($"{due.Second} {due.Minute} * * * *");
        return job.Owes ? Frequent : _hourly;
    }

    private JobDefinition Define(ClusterProcess process, CronJob job)
    {
        var clock = process.Host.Clock;
        var definition = new TestJob(job.Name, ScheduleOf(job, clock.GetUtcNow()), async (context, stopping) =>
        {
            var (key, time) = (context.Partition?.Key, context.Occurrence);
            cluster.History.Log.Note($"{process} runs {job.Name} {key} for {time:T}");
            if (time < Tenants.Find(tenant => tenant.Key == key)?.Begins)
                cluster.History.Fail(Checkers.EveryOccurrenceIsAccounted, $"{key} has not begun at {time:T}");

            await clock.PauseAsync(TimeSpan.FromSeconds(cluster.Random.Pick(0.001, 0.3, 2)), stopping);
            stopping.ThrowIfCancellationRequested();
            if (cluster.Random.NextBool(FailureRate))
                throw new IOException("No route.");

            _succeeded.Add((job.Name, key, time));
            return JobOutcome.Done;
        });
        return new JobDefinition(
            definition with { Retry = retry }, Tests.Histories.History.Election, clock, NullLogger.Instance);
    }
}

internal sealed record CronJob(string Name, bool IsPartitioned, bool Owes);
