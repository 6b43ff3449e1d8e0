using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Faults specific to Redis, in which it loses its data or the primary is demoted.</summary>
internal static class RedisFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("Redis wiped", ["redis"], (_, lease) => RecoveryBounds.LeaseExpiry(lease), WipedAsync) { LosesData = true },
        new(
            "Redis restarted empty",
            ["redis"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            RestartedEmptyAsync) { LosesData = true },
        new(
            "Redis made a replica and a primary again",
            ["redis"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            ReplicaAsync),
        new(
            "planned Sentinel failover",
            [Testbed.Sentinel],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            FailoverAsync),
    ];

    /// <summary>
    /// Runs a planned Sentinel failover. One node starts while the old and the new primary both accept writes, so its
    /// client uses the new primary.
    /// </summary>
    private static async Task FailoverAsync(FaultInjection injection)
    {
        var redis = ((SentinelTestbed)injection.Cluster.Testbed).Deployment;
        var restarted = injection.Followers[0];
        restarted.Process.Kill();
        await restarted.Process.WaitForExitAsync();
        await injection.WaitRandomPhaseAsync();
        await redis.FailOverAsync();
        var promoted = RunClock.Now;
        await restarted.StartAsync();
        await injection.ExpectAnyLeaderAsync(promoted);
        // The test keeps checking for two leaders until Sentinel has made the old primary a replica.
        await redis.UntilReplicatingAsync();
    }

    private static async Task WipedAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        await ((RedisTestbed)injection.Cluster.Testbed).Admin.ExecuteAsync("FLUSHALL");
        await injection.ExpectNewTermAsync(at);
    }

    private static async Task RestartedEmptyAsync(FaultInjection injection)
    {
        await injection.Server.RestartAsync(keepData: false);
        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    /// <summary>A replica of an unreachable primary keeps its data and rejects writes.</summary>
    private static async Task ReplicaAsync(FaultInjection injection)
    {
        var admin = ((RedisTestbed)injection.Cluster.Testbed).Admin;
        await injection.WaitRandomPhaseAsync();
        using var primary = new RefusingPort();
        await admin.ExecuteAsync("REPLICAOF", "127.0.0.1", primary.Port);
        var at = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 2);
        injection.CheckStepDownWithinTrustWindow(at);
        var promotedAt = RunClock.Now;
        await admin.ExecuteAsync("REPLICAOF", "NO", "ONE");
        await injection.ExpectNewTermAsync(promotedAt);
    }
}
