using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.JobViews;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Ordinary;
using static System.FormattableString;

namespace AspireElection.Tests.Jobs.Zones;

/// <summary>
/// A job at 09:05 for three tenants. The simulation starts at midnight UTC on 1 January 2026, so "tokyo" is due after
/// five minutes, "utc" after nine hours and "york" after 14.
/// </summary>
internal sealed class WorldwideTenants(Deployment cluster)
{
    public const string Name = "bill";

    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly List<string> _bills = [];

    private readonly Dictionary<string, PartitionKey> _keys = new()
    {
        ["tokyo"] = new("tokyo") { TimeZone = TimeZones.Tokyo },
        ["utc"] = new("utc"),
        ["york"] = new("york") { TimeZone = TimeZones.NewYork },
    };

    public JobSchedule Schedule { get; init; } = JobSchedule.Cron("5 9 * * *").RunEveryOccurrence();

    public JobRetry Retry { get; init; } = JobRetry.Never;

    public Func<string, bool> Fails { get; set; } = _ => false;

    public Candidate Node => cluster.Replicas[^1].Node;

    public static DateTimeOffset Utc(int day, int hour) => Start.AddDays(day - 1).AddHours(hour).AddMinutes(5);

    public static DateOnly Date(int dayOfJanuary) => new DateOnly(2026, 1, 1).AddDays(dayOfJanuary - 1);

    public void Set(PartitionKey key) => _keys[key.Key] = key;

    /// <summary>Changes a key, and waits until its owner has applied that.</summary>
    public Task ChangeAsync(string key, Func<PartitionKey, PartitionKey> change)
    {
        Set(change(_keys[key]));
        return cluster.DelayAsync(90);
    }

    public async Task<Replica> StartAsync()
    {
        var replica = await cluster.StartAsync(Add);
        await cluster.DelayAsync(30);
        return replica;
    }

    public Task UntilAsync(double hours) => cluster.DelayAsync((Start.AddHours(hours) - cluster.Now).TotalSeconds);

    /// <summary>Returns the successes since the last call, after the stored commands have been served.</summary>
    public async Task<string[]> TakeBillsAsync()
    {
        await cluster.DelayAsync(30);
        string[] bills = [.. _bills.Order(StringComparer.Ordinal)];
        _bills.Clear();
        return bills;
    }

    public async Task<string[]> UnfinishedAsync(RunFilter? filter = null)
    {
        await cluster.DelayAsync(30);
        return await Node.GetUnfinishedRunsAsync(Name, filter).Select(run => Describe(run.Key!, run.ScheduledTime))
            .ToArrayAsync();
    }

    public Task<DispatchResult> ExecuteAsync(OperatorCommand command) =>
        JobCommandDispatcher.ExecuteAsync(Node, command, TimeSpan.FromMinutes(1));

    public Task<DispatchResult> BackfillAsync(DateOnly date, string? key = null) =>
        ExecuteAsync(new(OperatorCommand.RunOccurrence, Name, "'ann'") { Date = date, Key = key });

    /// <summary>Returns the result of a command as the page words it from the stored summary.</summary>
    public async Task<string> DescribeLastCommandAsync()
    {
        var summary = (await Node.Work.Operator.Store.ReadAsync(default)).LastOf(Name)!;
        var job = new JobLine("shop", (await Node.GetJobsAsync()).Single());
        return new JobCommandText(job, cluster.Now).Result(summary);
    }

    private static string Describe(string key, DateTimeOffset time) => Invariant($"{key} {time:d MMM HH:mm zzz}");

    private void Add(ElectionBuilder election) =>
        election.AddPartitionedJob(Name, Schedule, (_, _) => ListAsync(), RunAsync, retry: Retry);

    private Task<IEnumerable<PartitionKey>> ListAsync() =>
        Task.FromResult<IEnumerable<PartitionKey>>([.. _keys.Values]);

    private Task RunAsync(JobContext context, CancellationToken token)
    {
        if (Fails(context.Partition!.Key))
            throw new IOException("No route.");

        _bills.Add(Describe(context.Partition.Key, context.Occurrence));
        return Task.CompletedTask;
    }
}
