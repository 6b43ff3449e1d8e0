using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>
/// Measures an otherwise idle process that leads many elections. All libraries are measured concurrently, because they
/// leave the machine mostly idle.
/// </summary>
internal sealed class ManyElections : IPart
{
    private const int SampleCount = 5;

    public string Name => "many-elections";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(120);

    public async Task MeasureAsync(Run run)
    {
        Elector[] all =
        [
            .. await Elector.OnRedisAsync(run.Servers),
            .. await Elector.OnPostgresAsync(run.Servers),
            .. await Elector.OnKubernetesAsync(run),
        ];
        var many = all.Select(e => e with { ElectionCount = Names.ElectionCount(e.Store) });
        await Task.WhenAll(
            many.Select(e => run.TryAsync(e.FigureName(Names.Processor(e.Store)), () => MeasureAsync(run, e))));
    }

    private static async Task MeasureAsync(Run run, Elector elector)
    {
        await using var one =
            new ContenderProcess(elector.WithNewElections() with { ElectionCount = 1 }, "leader-of-one");
        await one.BecomeLeaderAsync();
        await using var many = new ContenderProcess(elector, "leader-of-many");
        await many.BecomeLeaderAsync();
        // Wait until tiered compilation has optimized the hot code.
        await Task.Delay(Elector.LeaseDuration * 5, run.Stop);
        var percents = new List<double>();
        for (var i = 0; i < SampleCount; i++)
            percents.Add((await many.MeasureCostAsync(Elector.LeaseDuration, run.Stop)).Percent);
        run.Add(new Figure(elector.FigureName(Names.Processor(elector.Store)), "%", percents));
        // Subtract the memory of the process with one election to exclude the fixed cost of the runtime and the client
        // library.
        run.Add(new Figure(
            elector.FigureName(Names.Memory(elector.Store)),
            "MB",
            [await many.MeasureMemoryAsync() - await one.MeasureMemoryAsync()]));
    }
}
