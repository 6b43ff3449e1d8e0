using AspireElection.Benchmarks.Idle;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures the costs of idle plain workers, side by side with one that has no election.</summary>
internal sealed class IdleWorkers : IPart
{
    private const int SampleCount = 5;

    /// <summary>
    /// Tiered compilation recompiles a method twice, each time after 30 calls, and a heartbeat is sent every 10 s.
    /// </summary>
    public static TimeSpan WarmUp { get; } = TimeSpan.FromMinutes(11);

    public string Name => "idle-workers";

    public TimeSpan Estimate(Run run) => WarmUp + (Elector.LeaseDuration * SampleCount);

    public async Task MeasureAsync(Run run)
    {
        var redis = (await run.Servers.RedisAsync()).ConnectionString;
        var postgres = await run.Servers.NewDatabaseAsync();
        await Task.WhenAll(
            MeasureWithoutElectionAsync(run),
            MeasureElectionAsync(run, Names.Redis, redis),
            MeasureElectionAsync(run, Names.Postgres, postgres));
    }

    private static async Task MeasureWithoutElectionAsync(Run run)
    {
        await using var worker = new IdleWorkerProcess([], string.Empty);
        var costs = await MeasureCostsAsync(worker, run.Stop);
        Add(run, IdleWorkersTable.WithoutElection, costs);
    }

    private static async Task MeasureElectionAsync(Run run, string store, string connection)
    {
        string[] arguments = [store, $"idle-{Guid.NewGuid():N}"];
        await using var first = new IdleWorkerProcess(arguments, connection);
        await using var second = new IdleWorkerProcess(arguments, connection);
        var costs = await Task.WhenAll(MeasureCostsAsync(first, run.Stop), MeasureCostsAsync(second, run.Stop));

        // The roles are read afterwards, so that the queries are not part of the idle cost.
        var roles = await Task.WhenAll(first.ReadRoleAsync(), second.ReadRoleAsync());
        if (roles[0] == roles[1])
            throw new InvalidOperationException($"both workers on {store} have the role {roles[0]}");

        foreach (var (role, cost) in roles.Zip(costs))
            Add(run, IdleWorkersTable.TitleOf(store, role), cost);
    }

    private static async Task<Costs> MeasureCostsAsync(IdleWorkerProcess worker, CancellationToken stop)
    {
        await Task.Delay(WarmUp, stop);
        var costs = new Costs([], [], []);
        for (var i = 0; i < SampleCount; i++)
        {
            var sample = await worker.MeasureCostAsync(Elector.LeaseDuration, stop);
            costs.CpuPercents.Add(sample.Percent);
            costs.WakeUps.Add(Math.Round(sample.WakeUps, 1));
            costs.WorkingSets.Add(worker.ReadWorkingSet());
        }

        return costs;
    }

    private static void Add(Run run, string worker, Costs costs)
    {
        run.Add(new Figure(IdleWorkersTable.FigureName(worker, IdleWorkersTable.Cpu), "%", costs.CpuPercents));
        run.Add(new Figure(IdleWorkersTable.FigureName(worker, IdleWorkersTable.WakeUps), string.Empty, costs.WakeUps));
        run.Add(new Figure(IdleWorkersTable.FigureName(worker, IdleWorkersTable.WorkingSet), "MB", costs.WorkingSets));
    }

    private sealed record Costs(List<double> CpuPercents, List<double> WakeUps, List<double> WorkingSets);
}
