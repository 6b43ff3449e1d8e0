using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>Faults of the connections between the nodes and their server.</summary>
internal static class ConnectionFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("leader's connection reset", Fault.Servers, (_, lease) => Bounds.OneLease(lease), ResetAsync) { Weight = 3 },
        new("leader cut off", Fault.Servers, (_, lease) => Bounds.OneLease(lease), LeaderCutAsync),
        new("all followers cut off", Fault.Servers, (_, lease) => Bounds.OneLease(lease), FollowersCutAsync),
        new("everyone cut off", Fault.Servers, (_, lease) => Bounds.ServerBack(lease), EveryoneCutAsync),
        new("leader's connection half-open, the server forgot it", Fault.Servers, (_, lease) => Bounds.OneLease(lease), NodeHalfOpenAsync),
        new("leader's connection half-open, the leader forgot it", Fault.Servers, (_, lease) => Bounds.OneLease(lease), ServerHalfOpenAsync),
        new("server slower than the renew period", Fault.Servers, (_, lease) => Bounds.ServerBack(lease), SlowAsync),
        new("reply of an acquire lost", Fault.Servers, (_, lease) => Bounds.OneLease(lease) + lease, AcquireReplyLostAsync) { EndsLeader = true },
    ];

    private static async Task ResetAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        // PostgreSQL notices the reset slightly before its client does, whereas Redis keeps the lease.
        if (strike.Cluster.Ground is PostgresGround { EndsWithConnection: true })
            strike.Cluster.Recording.AllowOverlap(at, at + strike.Lease, strike.SessionEndOverlap);
        strike.Leader.Proxy.Cut();
        await strike.SomebodyAsync(at + TimeSpan.FromMilliseconds(50));
    }

    private static async Task LeaderCutAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        strike.Leader.Proxy.BlackHole();
        var at = RunClock.Now;
        await strike.NextTermAsync(at);
        await Strike.WaitUntilAsync(at + strike.Lease * 3);
        strike.NobodyLongerThanTrust(at);
        strike.Leader.Proxy.Heal();
    }

    private static async Task FollowersCutAsync(Strike strike)
    {
        foreach (var follower in strike.Followers)
            follower.Proxy.BlackHole();
        await Strike.WaitAsync(strike.Lease * 3);
        await strike.SameTermAsync();
        foreach (var follower in strike.Followers)
            follower.Proxy.Heal();
        await strike.Cluster.SettledAsync();
        await strike.SameTermAsync();
    }

    private static async Task EveryoneCutAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        foreach (var node in strike.Cluster.Nodes)
            node.Proxy.BlackHole();
        var at = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 3);
        strike.NobodyLongerThanTrust(at);
        var healed = RunClock.Now;
        foreach (var node in strike.Cluster.Nodes)
            node.Proxy.Heal();
        await strike.NextTermAsync(healed);
    }

    private static async Task NodeHalfOpenAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        // The server sees the leader's connection close, but the leader does not.
        if (strike.Cluster.Ground.EndsWithConnection)
            strike.Cluster.Recording.AllowOverlap(at, at + strike.Lease, strike.Trust);
        strike.Leader.Proxy.LeaveNodeHalfOpen();
        await strike.SomebodyAsync(at + strike.Trust);
    }

    private static async Task ServerHalfOpenAsync(Strike strike)
    {
        var at = await strike.RandomPhaseAsync();
        strike.Leader.Proxy.LeaveServerHalfOpen();
        await strike.SomebodyAsync(at + TimeSpan.FromMilliseconds(50));
    }

    private static async Task SlowAsync(Strike strike)
    {
        var delay = strike.Lease / 4;
        foreach (var node in strike.Cluster.Nodes)
            (node.Proxy.ToServer.Delay, node.Proxy.ToNode.Delay) = (delay, delay);
        var at = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 4);
        strike.NobodyLongerThanTrust(at);
        var healed = RunClock.Now;
        foreach (var node in strike.Cluster.Nodes)
            node.Proxy.Heal();
        await strike.SomebodyAsync(healed);
    }

    /// <summary>
    /// A follower that receives no responses is granted a dead leader's lease, and its connection breaks before it
    /// learns of the grant.
    /// </summary>
    private static async Task AcquireReplyLostAsync(Strike strike)
    {
        var deaf = strike.Followers[strike.Random.Next(strike.Followers.Count)];
        foreach (var other in strike.Followers.Where(f => f != deaf))
            other.Process.Kill();
        if (strike.Cluster.Ground is RedisGround redis)
        {
            // Drop only the reply to the acquire, which the follower sends when the announced expiry is reached. The
            // resulting lease is orphaned, and only that candidate can reclaim it. The leader is frozen first because
            // the follower would release the lease of an exited leader immediately.
            strike.Leader.Process.Freeze();
            await redis.UntilSeatEndsSoonAsync(strike.Lease * 2);
            deaf.Proxy.ToNode.Lose();
            strike.Leader.Process.Kill();
            // If the client loses another reply first, it may keep trying to reconnect and never send the acquire.
            if (!await redis.GetsSeatAsync(deaf.NodeId, strike.Lease * 3))
            {
                strike.Miss($"{deaf.Label} did not acquire the lease while its replies were dropped, so no acquire reply was lost");
                return;
            }
        }
        else
        {
            // The server grants the lock while the follower receives nothing, and later revokes it by itself.
            deaf.Proxy.ToNode.Lose();
            strike.Leader.Process.Kill();
            await Strike.WaitAsync(Bounds.OneLease(strike.Lease) + strike.Lease / 2);
        }

        var healed = RunClock.Now;
        deaf.Proxy.Heal();
        await strike.NextTermAsync(healed);
    }
}
