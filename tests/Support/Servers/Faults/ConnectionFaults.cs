using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Faults of the connections between the nodes and their server.</summary>
internal static class ConnectionFaults
{
    public static IEnumerable<Fault> All =>
    [
        new(
            "leader's connection reset",
            Fault.ProxiedStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            ResetAsync) { Weight = 3 },
        new(
            "leader cut off",
            Fault.ProxiedStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            PartitionLeaderAsync),
        new(
            "all followers cut off",
            Fault.ProxiedStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            PartitionFollowersAsync) { NeedsStableTerm = true },
        new(
            "everyone cut off",
            Fault.ProxiedStores,
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            PartitionAllAsync),
        new(
            "leader's connection half-open, the server forgot it",
            Fault.ProxiedStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            NodeHalfOpenAsync),
        new(
            "leader's connection half-open, the leader forgot it",
            Fault.ProxiedStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            ServerHalfOpenAsync),
        new(
            "server slower than the renew period",
            Fault.ProxiedStores,
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            SlowAsync),
        new(
            "reply of an acquire lost",
            [.. Fault.ProxiedStores.Except(Fault.RecordStores)],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease) + lease,
            AcquireReplyLostAsync) { KillsLeader = true },
    ];

    private static async Task ResetAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        // PostgreSQL notices the connection reset slightly before its client does, whereas Redis keeps the lease.
        if (injection.Cluster.Testbed is PostgresTestbed { FailsOverOnDisconnect: true })
            injection.Cluster.Recording.AllowOverlap(at, at + injection.LeaseDuration, injection.SessionEndOverlap);
        injection.Leader.Proxy.Cut();
        await injection.ExpectAnyLeaderAsync(at + TimeSpan.FromMilliseconds(50));
    }

    private static async Task PartitionLeaderAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        injection.Leader.Proxy.BlackHole();
        var at = RunClock.Now;
        await injection.ExpectNewTermAsync(at);
        await FaultInjection.WaitUntilAsync(at + injection.LeaseDuration * 3);
        injection.CheckStepDownWithinTrustWindow(at);
        injection.Leader.Proxy.Heal();
    }

    private static async Task PartitionFollowersAsync(FaultInjection injection)
    {
        foreach (var follower in injection.Followers)
            follower.Proxy.BlackHole();
        await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
        await injection.ExpectSameTermAsync();
        foreach (var follower in injection.Followers)
            follower.Proxy.Heal();
        await injection.Cluster.WaitForLeaderAsync();
        await injection.ExpectSameTermAsync();
    }

    private static async Task PartitionAllAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        foreach (var node in injection.Cluster.Nodes)
            node.Proxy.BlackHole();
        var at = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
        injection.CheckStepDownWithinTrustWindow(at);
        var healed = RunClock.Now;
        foreach (var node in injection.Cluster.Nodes)
            node.Proxy.Heal();
        await injection.ExpectNewTermAsync(healed);
    }

    private static async Task NodeHalfOpenAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        // The server sees the leader's connection close, but the leader does not.
        if (injection.Cluster.Testbed.FailsOverOnDisconnect)
            injection.Cluster.Recording.AllowOverlap(at, at + injection.LeaseDuration, injection.TrustWindow);
        injection.Leader.Proxy.LeaveNodeHalfOpen();
        await injection.ExpectAnyLeaderAsync(at + injection.TrustWindow);
    }

    private static async Task ServerHalfOpenAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        injection.Leader.Proxy.LeaveServerHalfOpen();
        await injection.ExpectAnyLeaderAsync(at + TimeSpan.FromMilliseconds(50));
    }

    private static async Task SlowAsync(FaultInjection injection)
    {
        var delay = injection.LeaseDuration / 4;
        foreach (var node in injection.Cluster.Nodes)
            (node.Proxy.ToServer.Delay, node.Proxy.ToNode.Delay) = (delay, delay);
        var at = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 4);
        injection.CheckStepDownWithinTrustWindow(at);
        var healed = RunClock.Now;
        foreach (var node in injection.Cluster.Nodes)
            node.Proxy.Heal();
        await injection.ExpectAnyLeaderAsync(healed);
    }

    /// <summary>
    /// A follower that receives no responses is granted a dead leader's lease, and its connection breaks before it
    /// learns of the grant.
    /// </summary>
    private static async Task AcquireReplyLostAsync(FaultInjection injection)
    {
        var deaf = injection.Followers[injection.Random.Next(injection.Followers.Count)];
        foreach (var other in injection.Followers.Where(f => f != deaf))
            other.Process.Kill();
        if (injection.Cluster.Testbed is RedisTestbed redis)
        {
            // A client that loses an earlier reply reconnects and may never send the acquire. The proxy therefore
            // checks the lease before it forwards each reply. The lease is then orphaned, and only that follower can
            // reclaim it.
            ProxiedConnection? granted = null;
            var gate = new Lock();
            deaf.Proxy.ToNode.OnChunk = (connection, _) =>
            {
                if (!redis.IsLeaseHeldBy(deaf.NodeId))
                    return;

                // The reply and its notification arrive on two connections. The slower one must not start dropping
                // again after the proxy has healed.
                lock (gate)
                {
                    if (granted is not null)
                        return;

                    deaf.Proxy.ToNode.OnChunk = null;
                    deaf.Proxy.ToNode.Drop();
                    granted = connection;
                }
            };
            injection.Leader.Process.Kill();
            await RunClock.UntilAsync(() => granted is { LostBytes: true }, TimingBounds.Generous * 2, () =>
                $"{deaf.Label} to acquire the lease: {injection.Cluster.Describe()}");
        }
        else
        {
            // The server grants the lock while the follower receives nothing, and later revokes it by itself.
            deaf.Proxy.ToNode.Drop();
            injection.Leader.Process.Kill();
            await FaultInjection.WaitAsync(
                RecoveryBounds.LeaseExpiry(injection.LeaseDuration) + injection.LeaseDuration / 2);
        }

        var healed = RunClock.Now;
        deaf.Proxy.Heal();
        await injection.ExpectNewTermAsync(healed);
    }
}
