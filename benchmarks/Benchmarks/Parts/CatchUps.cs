using AspireElection.Benchmarks.CatchUp;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures how fast the nights of an outage are billed, and the calls that read every tenant.</summary>
internal sealed class CatchUps : IPart
{
    private const int MaxRounds = 3;

    private static readonly TimeSpan s_preparationTime = TimeSpan.FromSeconds(25);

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
        string[] order = [Names.Own, Names.Quartz, Names.OwnCommitOnce];
        var times = order.ToDictionary(library => library, _ => new List<double>());
        for (var round = 0; round < Math.Min(run.Rounds, MaxRounds); round++)
        {
            await MeasureRoundAsync(run, order, times);
            Array.Reverse(order);
        }

        foreach (var (library, values) in times)
        {
            var peer = library == Names.Quartz ? null : CatchUpTable.FigureOf(Names.Quartz);
            run.Add(new Figure(CatchUpTable.FigureOf(library), "ms", values) { Peer = peer });
        }
    }

    private static async Task MeasureRoundAsync(Run run, string[] order, Dictionary<string, List<double>> times)
    {
        var plan = BillingPlan.After(s_preparationTime, CatchUpTable.Tenants);
        List<BillingCluster> clusters = [];
        foreach (var library in order)
            clusters.Add(new BillingCluster(library, plan, await run.Servers.NewDatabaseAsync()));

        await Task.WhenAll(clusters.Select(cluster => cluster.PrepareAsync()));
        await Task.Delay(plan.End - DateTimeOffset.UtcNow, run.Stop);
        foreach (var cluster in clusters)
        {
            await using (cluster)
                times[cluster.Library].Add((await cluster.CatchUpAsync(run.Stop)).TotalMilliseconds);

            Progress.Show(cluster.Library);
        }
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
