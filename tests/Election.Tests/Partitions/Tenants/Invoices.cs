using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Partitions.Tenants;

/// <summary>An hourly job that bills tenants, which one build runs on the leader and another for each tenant.</summary>
internal sealed class Invoices(Deployment cluster, params string[] tenants)
{
    public const string Name = "invoices";

    /// <summary>The first occurrence, between one and two minutes after the start of the test.</summary>
    private readonly DateTimeOffset _first =
        cluster.Now.AddMinutes(2).AddTicks(-(cluster.Now.Ticks % TimeSpan.TicksPerMinute));

    private readonly List<(string Tenant, DateTimeOffset Time)> _bills = [];
    private int _running;

    public string[] Tenants { get; set; } = tenants;

    public JobSchedule Schedule { get => field ?? JobSchedule.Cron($"{_first.Minute} * * * *"); set; }

    public Func<string, double> SecondsFor { get; set; } = _ => 1;

    public string? FailsFor { get; set; }

    public int? MaxConcurrentRuns { get; init; }

    public int Started { get; private set; }

    public int MostRunning { get; private set; }

    /// <summary>Each tenant with the index of its occurrence, or <c>+</c> for another time: <c>a0 b0 a+</c>.</summary>
    public string Bills => string.Join(' ', _bills.OrderBy(bill => bill.Time).ThenBy(bill => bill.Tenant)
        .Select(bill => bill.Tenant + IndexOf(bill.Time)));

    public DateTimeOffset this[int index] => _first.AddHours(index);

    public void AddForEachTenant(ElectionBuilder election) => election.AddPartitionedJob(
        Name,
        Schedule,
        (_, _) => Task.FromResult(Tenants.AsEnumerable()),
        BillAsync,
        options => options.MaxConcurrentRuns = MaxConcurrentRuns);

    public void AddWithFixedCount(ElectionBuilder election) =>
        election.AddPartitionedJob(Name, Schedule, Tenants.Length, (context, token) =>
            BillAsync(Tenants[context.Partition!.Index], context, token));

    public void AddForLeader(ElectionBuilder election) => election.AddLeaderJob(Name, Schedule, (context, token) =>
        Task.WhenAll(Tenants.Select(tenant => BillAsync(tenant, context, token))));

    /// <summary>Waits until some seconds after an occurrence.</summary>
    public Task UntilAsync(int index, double seconds) =>
        cluster.DelayAsync((this[index] - cluster.Now).TotalSeconds + seconds);

    /// <summary>Describes the unfinished runs of a tenant, or of the leader, as in <c>0 missed</c>.</summary>
    public async Task<string> UnfinishedAsync(string? tenant)
    {
        var node = cluster.Replicas[^1].Node;
        var map = await node.GetPartitionsAsync(Name);
        var state = tenant is null
            ? (await node.GetJobsAsync()).Single(job => job.Job == Name)
            : await map.GetJobStateAsync(map.Find(tenant)!);
        var runs = state!.UnfinishedRuns.Select(run => $"{IndexOf(run.ScheduledTime!.Value)} {run.Outcome}");
        return string.Join(", ", runs);
    }

    private string IndexOf(DateTimeOffset time) =>
        (time - _first).Ticks % TimeSpan.TicksPerHour == 0 ? $"{(time - _first).TotalHours:0}" : "+";

    private Task BillAsync(JobContext context, CancellationToken token) =>
        BillAsync(context.Partition!.Key, context, token);

    private async Task BillAsync(string tenant, JobContext context, CancellationToken token)
    {
        Started++;
        MostRunning = Math.Max(MostRunning, ++_running);
        using (new Undo(() => _running--))
            await cluster.DelayAsync(SecondsFor(tenant), token);

        if (tenant == FailsFor)
            throw new IOException("No route.");

        _bills.Add((tenant, context.ScheduledTime));
    }
}
