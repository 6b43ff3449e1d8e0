using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>An hourly job for the leader or for each tenant, which bills once per tenant and scheduled time.</summary>
internal sealed class Nights(Deployment cluster, params string[] tenants)
{
    public const string Name = "bill";
    public const string LeaderKey = "leader";

    /// <summary>The first occurrence, two minutes after the start of the test.</summary>
    private readonly DateTimeOffset _first =
        cluster.Now.AddMinutes(2).AddTicks(-(cluster.Now.Ticks % TimeSpan.TicksPerMinute));

    public JobRetry Retry { get; init; } = JobRetry.Default;

    public TimeSpan Duration { get; set; } = TimeSpan.FromSeconds(10);

    public Func<string, DateTimeOffset, bool> Fails { get; set; } = (_, _) => false;

    public List<(string Key, DateTimeOffset Time, int Attempt)> Starts { get; } = [];

    public List<(string Key, DateTimeOffset Time)> Bills { get; } = [];

    /// <summary>Returns the occurrence with an index, counted from 0.</summary>
    public DateTimeOffset this[int index] => _first.AddHours(index);

    public void Add(ElectionBuilder election)
    {
        var schedule = JobSchedule.Cron($"{_first.Minute} * * * *");
        _ = tenants.Length == 0
            ? election.AddLeaderJob(Name, schedule, RunAsync, Retry)
            : election.AddPartitionedJob(Name, schedule, (_, _) => ListAsync(), RunAsync, Limit, Retry);
    }

    /// <summary>Waits until some seconds after an occurrence.</summary>
    public Task UntilAsync(int index, double seconds) =>
        cluster.DelayAsync((this[index] - cluster.Now).TotalSeconds + seconds);

    public async Task<JobState> StateAsync(string key = LeaderKey)
    {
        var node = cluster.Replicas[^1].Node;
        if (tenants.Length == 0)
            return (await node.GetJobsAsync()).Single(job => job.Job == Name);

        var map = await node.GetPartitionsAsync(Name);
        return (await map.GetJobStateAsync(map.Find(key)!))!;
    }

    /// <summary>Describes the unfinished runs by their index, as in <c>0 failed, 1 missed</c>.</summary>
    public async Task<string> UnfinishedAsync(string key = LeaderKey) =>
        Describe((await StateAsync(key)).UnfinishedRuns);

    public string Describe(IEnumerable<PastRun> runs) =>
        string.Join(", ", runs.Select(run => $"{(run.ScheduledTime!.Value - _first).TotalHours:0} {run.Outcome}"));

    private static void Limit(PartitionOptions options) => options.MaxConcurrentRuns = 1;

    private Task<IEnumerable<string>> ListAsync() => Task.FromResult(tenants.AsEnumerable());

    private async Task RunAsync(JobContext context, CancellationToken token)
    {
        var key = context.Partition?.Key ?? LeaderKey;
        Starts.Add((key, context.ScheduledTime, context.Attempt));
        await cluster.DelayAsync(Duration.TotalSeconds, token);
        if (Fails(key, context.ScheduledTime))
            throw new IOException($"No route. {new string('é', 400)}");

        Bills.Add((key, context.ScheduledTime));
    }
}
