using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>An hourly job for the leader or for each tenant, with what its operator hears and sees.</summary>
internal sealed class Tenants(Deployment cluster, params string[] keys)
{
    public const string Name = "bill";

    private readonly DateTimeOffset _first =
        cluster.Now.AddMinutes(2).AddTicks(-(cluster.Now.Ticks % TimeSpan.TicksPerMinute));

    private readonly bool _isPartitioned = keys.Length > 0;

    public List<PartitionKey> Keys { get; } = [.. keys.Select(key => new PartitionKey(key))];

    public bool RunsEveryOccurrence { get; set; }

    /// <summary>Moves the schedule by that many minutes.</summary>
    public int Shift { get; set; }

    /// <summary>Replaces the hourly schedule.</summary>
    public string? Expression { get; set; }

    public bool KeySourceFails { get; set; }

    public int? MaxPerNode { get; init; }

    public JobRetry Retry { get; set; } = JobRetry.Default;

    public double Seconds { get; set; } = 1;

    public Func<string, double, bool> Fails { get; set; } = (_, _) => false;

    public Func<double, bool> Skips { get; set; } = _ => false;

    public List<(string Key, double Night, int Attempt)> Starts { get; } = [];

    public List<(string Key, double Night)> Bills { get; } = [];

    public List<FailedRun> Reports { get; } = [];

    public Candidate Node => cluster.Replicas[^1].Node;

    public DateTimeOffset this[double night] => _first.AddHours(night);

    public static IEnumerable<double> Nights(int first, int last) =>
        Enumerable.Range(first, last - first + 1).Select(night => (double)night);

    public void Add(ElectionBuilder election)
    {
        var schedule = JobSchedule.Cron(Expression ?? $"{_first.AddMinutes(Shift).Minute} * * * *");
        schedule = RunsEveryOccurrence ? schedule.RunEveryOccurrence() : schedule;
        _ = _isPartitioned
            ? election.AddPartitionedJob(
                Name, schedule, (_, _) => ListAsync(), RunAsync, options => options.MaxPerNode = MaxPerNode, Retry)
            : election.AddLeaderJob(Name, schedule, RunAsync, Retry);
        election.OnJobFailed((run, _) =>
        {
            Reports.Add(run);
            return Task.CompletedTask;
        });
    }

    public Task<Replica> StartAsync(string setting = "WarmUp=false") => cluster.StartAsync(Add, setting);

    public async Task RollAsync()
    {
        await cluster.RollAsync(Add);
        await cluster.DelayAsync(30);
    }

    public Task UntilAsync(double night) => cluster.DelayAsync((this[night] - cluster.Now).TotalSeconds);

    /// <summary>Stops all replicas now, and starts as many at a later time.</summary>
    public async Task OutageUntilAsync(double night, Action? meanwhile = null)
    {
        var replicas = cluster.Replicas.ToList();
        foreach (var replica in replicas)
            await cluster.StopAsync(replica);

        meanwhile?.Invoke();
        await UntilAsync(night);
        foreach (var _ in replicas)
            await StartAsync();

        await cluster.DelayAsync(120);
    }

    public List<double> BillsOf(string key = "") =>
        [.. Bills.Where(bill => bill.Key == key).Select(bill => bill.Night)];

    public async Task<JobState> StateAsync() => (await Node.GetJobsAsync()).Single();

    public async Task<List<double>> UnfinishedAsync(string? key = null) => await Node
        .GetUnfinishedRunsAsync(Name, new() { Key = key })
        .Select(run => NightOf(run.ScheduledTime))
        .ToListAsync();

    public double NightOf(DateTimeOffset time) => (time - _first).TotalHours;

    private Task<IEnumerable<PartitionKey>> ListAsync() => KeySourceFails
        ? throw new IOException("The database is starting.")
        : Task.FromResult<IEnumerable<PartitionKey>>([.. Keys]);

    private async Task<JobOutcome> RunAsync(JobContext context, CancellationToken token)
    {
        var (key, night) = (context.Partition?.Key ?? "", NightOf(context.Occurrence));
        Starts.Add((key, night, context.Attempt));
        await cluster.DelayAsync(Seconds, token);
        if (Fails(key, night))
            throw new IOException("No route.");

        if (Skips(night))
            return JobOutcome.Skipped("The shop is closed.");

        Bills.Add((key, night));
        return JobOutcome.Done;
    }
}
