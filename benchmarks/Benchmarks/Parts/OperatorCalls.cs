using AspireElection.Benchmarks.CatchUp;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures the calls that read the state of every tenant.</summary>
internal sealed class OperatorCalls : IPart
{
    private const int RoundCount = 3;

    /// <summary>Lets the nodes acquire their partitions and become idle.</summary>
    private static readonly TimeSpan s_settlingTime = TimeSpan.FromSeconds(75);

    public string Name => "operator-calls";

    public TimeSpan Estimate(Run run) => s_settlingTime + TimeSpan.FromSeconds(45);

    public Task MeasureAsync(Run run) =>
        run.TryAsync(CatchUpTable.FigureOf(OperatorCall.RunJobAsync), () => TimeCallsAsync(run));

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
            for (var round = 0; round < (call == OperatorCall.RunJobAsync ? 1 : RoundCount); round++)
                times.Add(await cluster.FirstNode.ExecuteAsync($"{call}"));

            run.Add(new Figure(CatchUpTable.FigureOf(call), "ms", times));
        }
    }
}
