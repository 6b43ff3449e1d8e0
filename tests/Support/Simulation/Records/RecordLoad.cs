using AspireElection.Jobs;
using AspireElection.Tests.Jobs;

namespace AspireElection.Tests.Records;

/// <summary>Runs nodes on a record store with the default settings and one job per election.</summary>
internal static class RecordLoad
{
    private const int WarmUpSeconds = 20;
    private const int MeasuredSeconds = 30;

    public static async Task<(List<RecordProcess>, List<Candidate>)> StartAsync(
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
    public static double MeasureRate(int nodes, int elections)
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
        TestContext.Current.TestOutputHelper?.WriteLine(
            FormattableString.Invariant($"{nodes} nodes, {elections} elections: {rate:0.0} requests/s"));
        return rate;
    }
}
