using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;
using AspireElection.Stores.Redis;
using StackExchange.Redis;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Two workers on Redis that nobody asks anything, beside web applications that elect nobody. All at the same time.</summary>
internal sealed class IdleWorkers : IPart
{
    private const int Leases = 5;

    public string Name => "idle-workers";

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(90);

    public async Task MeasureAsync(Run run)
    {
        var (redis, election) = ((await run.Servers.RedisAsync()).ConnectionString, $"idle-{Guid.NewGuid():N}");
        await using var a = Worker("a");
        await using var b = Worker("b");
        await using var empty = Web(string.Empty);
        await using var client = Web(redis);
        await Task.Delay(TimeSpan.FromSeconds(40), run.Stop);
        using var connection = await ConnectionMultiplexer.ConnectAsync(redis);
        await using var store = new RedisStore(connection);
        var members = await store.ListAsync(election, run.Stop);
        await Task.WhenAll(
            MeasureAsync(run, Who(Role.Leader), Names.Own, Role.Leader),
            MeasureAsync(run, Who(Role.Follower), Names.Own, Role.Follower),
            MeasureAsync(run, empty, Names.EmptyWeb, Role.Leader, Role.Follower),
            MeasureAsync(run, client, Names.WebWithClient, Role.Leader, Role.Follower));

        MeasuredProcess Worker(string node) =>
            new("worker", ["Workers.dll", "--store", "redis", "--lock-name", election, "--node-id", node, "--urls", EmptyWebApplication.Address], "ConnectionStrings__redis", redis);

        // With the worker's settings of the runtime, which are thriftier than the usual ones.
        static MeasuredProcess Web(string redis) => new(
            "web application", ["exec", "--runtimeconfig", "Workers.runtimeconfig.json", MeasuredProcess.Benchmarks, EmptyWebApplication.Word], ContenderCommand.Connection, redis);

        MeasuredProcess Who(Role role) => members.Single(m => m.Role == role).Id.NodeId == "a" ? a : b;
    }

    private static async Task MeasureAsync(Run run, MeasuredProcess process, string who, params Role[] rows)
    {
        var costs = new List<(double Percent, double WakeUps)>();
        for (var i = 0; i < Leases; i++)
            costs.Add(await process.CostAsync(Elector.Lease, run.Stop));
        foreach (var role in rows)
        {
            run.Add(new Figure(Names.Of(Names.Worker, who, Names.IdleProcessor(role)), "% of a core", costs.ConvertAll(c => c.Percent)));
            run.Add(new Figure(Names.Of(Names.Worker, who, Names.WakeUps(role)), string.Empty, costs.ConvertAll(c => Math.Round(c.WakeUps, 1))));
        }
    }
}
