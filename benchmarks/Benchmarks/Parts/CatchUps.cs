using AspireElection.Benchmarks.CatchUp;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures how fast the nights of an outage are billed, and the calls that read every tenant.</summary>
internal sealed class CatchUps : IPart
{
    private const int MaxRounds = 3;

    private static readonly TimeSpan s_preparationTime = TimeSpan.FromSeconds(20);

    /// <summary>Lets the nodes acquire their partitions and become idle.</summary>
    private static readonly TimeSpan s_settlingTime = TimeSpan.FromSeconds(25);

    public string Name => "catch-up";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(150) * Math.Min(run.Rounds, MaxRounds);

    public async Task MeasureAsync(Run run)
    {
        await run.TryAsync(CatchUpTable.FigureOf(Names.Own), () => CompareAsync(run));
        await run.TryAsync(CatchUpTable.FigureOf(OperatorCall.RunJobAsync), () => TimeCallsAsync(run));
    }

    private static async Task CompareAsync(Run run)
    {
        Dictionary<string, List<double>> times = new() { [Names.Own] = [], [Names.Quartz] = [] };
        for (var round = 0; round < Math.Min(run.Rounds, MaxRounds); round++)
        {
            var plan = BillingPlan.After(s_preparationTime, CatchUpTable.Tenants);
            await using var own = new BillingCluster(Names.Own, plan, await run.Servers.NewDatabaseAsync());
            await using var quartz = new BillingCluster(Names.Quartz, plan, await run.Servers.NewDatabaseAsync());
            await Task.WhenAll(own.PrepareAsync(), quartz.PrepareAsync());
            await Task.Delay(plan.End - DateTimeOffset.UtcNow, run.Stop);

            foreach (var cluster in round % 2 == 0 ? new[] { own, quartz } : [quartz, own])
            {
                times[cluster.Library].Add((await cluster.CatchUpAsync(run.Stop)).TotalMilliseconds);
                await cluster.DisposeAsync();
                Progress.Show(cluster.Library);
            }
        }

        var peer = CatchUpTable.FigureOf(Names.Quartz);
        run.Add(new Figure(CatchUpTable.FigureOf(Names.Own), "ms", times[Names.Own]) { Peer = peer });
        run.Add(new Figure(peer, "ms", times[Names.Quartz]));
    }

    private static async Task TimeCallsAsync(Run run)
    {
        var plan = BillingPlan.After(TimeSpan.FromHours(1), CatchUpTable.ManyTenants);
        await using var cluster = new BillingCluster(Names.Own, plan, await run.Servers.NewDatabaseAsync());
        await cluster.PrepareAsync();
        await cluster.StartAsync();
        await Task.Delay(s_settlingTime, run.Stop);
        foreach (var call in Enum.GetValues<OperatorCall>())
        {
            List<double> times = [];
            for (var round = 0; round < (call == OperatorCall.RunJobAsync ? 1 : MaxRounds); round++)
                times.Add(await cluster.FirstNode.ExecuteAsync($"{call}"));

            run.Add(new Figure(CatchUpTable.FigureOf(call), "ms", times));
        }
    }
}
