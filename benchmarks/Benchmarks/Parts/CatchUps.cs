using AspireElection.Benchmarks.CatchUp;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures how fast the nights of an outage are billed.</summary>
internal sealed class CatchUps : IPart
{
    private const int MaxRounds = 3;

    private static readonly TimeSpan s_preparationTime = TimeSpan.FromSeconds(25);

    public string Name => "catch-up";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(150) * Math.Min(run.Rounds, MaxRounds);

    public Task MeasureAsync(Run run) => run.TryAsync(CatchUpTable.FigureOf(Names.Own), () => CompareAsync(run));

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
}
