using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests;

namespace AspireElection.Faults;

/// <summary>Faults specific to Redis, in which it loses its data or the primary is demoted.</summary>
internal static class RedisFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("Redis wiped", ["redis"], (_, lease) => Bounds.OneLease(lease), WipedAsync) { Wipes = true },
        new("Redis restarted empty", ["redis"], (_, lease) => Bounds.ServerBack(lease), RestartedEmptyAsync) { Wipes = true },
        new("Redis made a replica and a primary again", ["redis"], (_, lease) => Bounds.ServerBack(lease), ReplicaAsync),
        new("planned Sentinel failover", [Ground.Sentinel], (_, lease) => Bounds.ServerBack(lease), FailoverAsync),
    ];

    /// <summary>One node starts while both servers accept writes, so its client uses the new primary.</summary>
    private static async Task FailoverAsync(Strike strike)
    {
        var redis = ((SentinelGround)strike.Cluster.Ground).Deployment;
        var restarted = strike.Followers[0];
        restarted.Process.Kill();
        await restarted.Process.EndAsync();
        await strike.RandomPhaseAsync();
        await redis.FailOverAsync();
        var promoted = RunClock.Now;
        await restarted.StartAsync();
        await strike.SomebodyAsync(promoted);
        // The recorder checks for two leaders until Sentinel has made the old primary a replica.
        await redis.UntilReplicatingAsync();
    }

    private static async Task WipedAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        await ((RedisGround)strike.Cluster.Ground).Admin.ExecuteAsync("FLUSHALL");
        await strike.NextTermAsync(at);
    }

    private static async Task RestartedEmptyAsync(Strike strike)
    {
        await strike.Server.RestartAsync(keepData: false);
        await strike.NextTermAsync(RunClock.Now);
    }

    /// <summary>A replica of an unreachable primary keeps its data and rejects writes.</summary>
    private static async Task ReplicaAsync(Strike strike)
    {
        var admin = ((RedisGround)strike.Cluster.Ground).Admin;
        await strike.RandomPhaseAsync();
        using var primary = new RefusingPort();
        await admin.ExecuteAsync("REPLICAOF", "127.0.0.1", primary.Port);
        var at = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 2);
        strike.NobodyLongerThanTrust(at);
        var back = RunClock.Now;
        await admin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        await strike.NextTermAsync(back);
    }
}
