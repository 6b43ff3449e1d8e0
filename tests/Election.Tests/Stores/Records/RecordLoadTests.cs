using AspireElection.Jobs;
using AspireElection.Tests.Jobs;

namespace AspireElection.Tests.Stores.Records;

/// <summary>Counts the requests to a record store with the default settings and one job per election.</summary>
public sealed class RecordLoadTests(ITestOutputHelper output)
{
    private const int WarmUpSeconds = 20;
    private const int MeasuredSeconds = 30;

    [Fact]
    public void Three_nodes_at_rest_send_at_most_8_requests_a_second() => Assert.InRange(MeasureRate(3, 1), 1, 8);

    [Fact]
    public void Three_nodes_that_share_100_elections_send_at_most_150_requests_a_second() =>
        Assert.InRange(MeasureRate(3, 100), 1, 150);

    [Fact, Suite(TestSuite.Histories)]
    public void Requests_per_node_at_most_double_from_10_to_100_candidates() =>
        Assert.InRange(MeasureRate(100, 1) / 100, 0, 2 * MeasureRate(10, 1) / 10);

    [Fact]
    public void A_hundred_candidates_that_start_together_all_join() => RecordWorld.Run(async world =>
    {
        var (processes, candidates) = await StartAsync(world, 100, 1);
        await world.DelayAsync(10);
        Assert.Single(candidates, candidate => candidate.IsLeader);
        Assert.Equal(99, world.Queue.Count());
        Assert.Equal(100, (await processes[0].Store.ListAsync(RecordWorld.Election, default)).Count);
        Assert.All(candidates, candidate => Assert.Equal(long.MinValue, candidate.Context.Health.FailedAt));
    });

    private static async Task<(List<RecordProcess>, List<Candidate>)> StartAsync(
        RecordWorld world, int nodes, int elections)
    {
        var processes = Enumerable.Range(0, nodes).Select(i => world.Start($"n{i}")).ToList();
        var candidates = new List<Candidate>();
        foreach (var process in processes)
        {
            // Without latency, no write would ever conflict.
            process.Adapter.BeforeRequest = _ => world.DelayAsync(world.Random.Next(1, 4) / 1000.0);
            for (var i = 0; i < elections; i++)
                candidates.Add(CreateCandidate(world, process, i == 0 ? RecordWorld.Election : $"election-{i}"));
        }

        foreach (var start in candidates.ConvertAll(candidate => candidate.StartAsync()))
            await start;
        return (processes, candidates);
    }

    private static Candidate CreateCandidate(RecordWorld world, RecordProcess process, string election)
    {
        var (simulation, store) = (world.Simulation, process.Store);
        var options = new ElectionOptions { NodeId = process.Id.NodeId };
        var candidate = simulation.CreateCandidate(election, store, options, null, world.Random);
        var job = JobNodes.Once("report", _ => { }) with { Schedule = JobSchedule.Every(TimeSpan.FromHours(1)) };
        JobNodes.AddJobs(candidate, [job]);
        return candidate;
    }

    /// <summary>Returns the requests per second of all nodes together.</summary>
    private double MeasureRate(int nodes, int elections)
    {
        var rate = 0.0;
        RecordWorld.Run(async world =>
        {
            var (processes, candidates) = await StartAsync(world, nodes, elections);
            await world.DelayAsync(WarmUpSeconds);
            var before = processes.Sum(process => process.Adapter.Requests);
            await world.DelayAsync(MeasuredSeconds);
            rate = (processes.Sum(process => process.Adapter.Requests) - before) / (double)MeasuredSeconds;
            Assert.Equal(elections, candidates.Count(candidate => candidate.IsLeader));
        });
        output.WriteLine(FormattableString.Invariant($"{nodes} nodes, {elections} elections: {rate:0.0} requests/s"));
        return rate;
    }
}
