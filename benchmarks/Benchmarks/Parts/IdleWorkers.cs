using AspireElection.Benchmarks.Idle;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures the costs of idle plain workers, beside Hangfire, a bare lock and no election.</summary>
internal sealed class IdleWorkers : IPart
{
    private const int SampleCount = 5;
    private const int StartCount = 5;
    private const int StartedWorkerCount = 5;

    /// <summary>
    /// Tiered compilation recompiles a method twice, each time after 30 calls, and a heartbeat is sent every 10 s.
    /// </summary>
    public static TimeSpan WarmUp { get; } = TimeSpan.FromMinutes(11);

    /// <summary>Includes the election, the job's first run and the warm-up, which follow the host's start.</summary>
    public static TimeSpan StartTime { get; } = TimeSpan.FromSeconds(5);

    public string Name => "idle-workers";

    public TimeSpan Estimate(Run run) =>
        (StartTime * (StartCount + 1) * StartedWorkerCount) + WarmUp + (Elector.LeaseDuration * SampleCount);

    public async Task MeasureAsync(Run run)
    {
        var redis = (await run.Servers.RedisAsync()).ConnectionString;
        var postgres = await run.Servers.NewDatabaseAsync();
        Worker[] others =
        [
            new(IdleWorkersTable.WithoutElection, () => [], string.Empty),
            new(IdleWorkersTable.WithHangfire, () => [Names.Hangfire], await run.Servers.NewDatabaseAsync()),
            new(IdleWorkersTable.WithBareLock, () => [Names.BareLock], await run.Servers.NewDatabaseAsync()),
        ];
        await MeasureStartsAsync(run, [.. others, LeaderOn(Names.Redis, redis), LeaderOn(Names.Postgres, postgres)]);
        await Task.WhenAll(
        [
            .. others.Select(worker => MeasureAloneAsync(run, worker)),
            MeasureElectionAsync(run, Names.Redis, redis),
            MeasureElectionAsync(run, Names.Postgres, postgres),
        ]);

        // Each start has a new election, because the killed process leaves its lease behind.
        static Worker LeaderOn(string store, string connection) =>
            new(IdleWorkersTable.TitleOf(store, Role.Leader), () => [store, $"start-{Guid.NewGuid():N}"], connection)
            {
                MustLead = true,
            };
    }

    /// <summary>Starts one process at a time, because a busy second core inflates the CPU time of the first.</summary>
    private static async Task MeasureStartsAsync(Run run, Worker[] workers)
    {
        var times = workers.ToDictionary(worker => worker, _ => new List<double>());
        for (var round = 0; round <= StartCount; round++)
        {
            foreach (var worker in workers)
            {
                await using var process = new IdleWorkerProcess(worker.CreateArguments(), worker.Connection);
                await Task.Delay(StartTime, run.Stop);
                times[worker].Add(process.ReadCpuSeconds() * 1000);
                if (worker.MustLead && await process.ReadRoleAsync() != Role.Leader)
                    throw new InvalidOperationException($"The {worker.Title} did not lead after its start");
            }
        }

        // The first round creates the tables.
        foreach (var (worker, cpu) in times)
            run.Add(new Figure(IdleWorkersTable.FigureName(worker.Title, IdleWorkersTable.StartCpu), "ms", cpu[1..]));
    }

    private static async Task MeasureAloneAsync(Run run, Worker worker)
    {
        await using var process = new IdleWorkerProcess(worker.CreateArguments(), worker.Connection);
        Add(run, worker.Title, await MeasureCostsAsync(process, run.Stop));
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
        var costs = new Costs([], [], [], []);
        for (var i = 0; i < SampleCount; i++)
        {
            var sample = await worker.MeasureCostAsync(Elector.LeaseDuration, stop);
            costs.CpuPercents.Add(sample.Percent);
            costs.WakeUps.Add(Math.Round(sample.WakeUps, 1));
            costs.WorkingSets.Add(worker.ReadWorkingSet());
            costs.PrivateMemory.Add(worker.ReadPrivateMemory());
        }

        return costs;
    }

    private static void Add(Run run, string worker, Costs costs)
    {
        run.Add(new Figure(IdleWorkersTable.FigureName(worker, IdleWorkersTable.Cpu), "%", costs.CpuPercents));
        run.Add(new Figure(IdleWorkersTable.FigureName(worker, IdleWorkersTable.WakeUps), string.Empty, costs.WakeUps));
        run.Add(new Figure(IdleWorkersTable.FigureName(worker, IdleWorkersTable.WorkingSet), "MB", costs.WorkingSets));
        run.Add(
            new Figure(IdleWorkersTable.FigureName(worker, IdleWorkersTable.PrivateMemory), "MB", costs.PrivateMemory));
    }

    private sealed record Worker(string Title, Func<string[]> CreateArguments, string Connection)
    {
        public bool MustLead { get; init; }
    }

    private sealed record Costs(
        List<double> CpuPercents, List<double> WakeUps, List<double> WorkingSets, List<double> PrivateMemory);
}
