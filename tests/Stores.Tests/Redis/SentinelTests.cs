using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>Planned Sentinel failovers, in which the old primary accepts writes for about ten more seconds.</summary>
public sealed class SentinelTests : RespServerTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData(",channelPrefix=app:", "shop:")]
    public async Task A_leader_renews_and_writes_on_the_new_primary_after_a_failover(string options, string keyPrefix)
    {
        var redis = await DeployAsync();
        var store = await StoreAsync(redis.ConnectionString + options, keyPrefix);
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        await redis.Replica.UntilRespondsAsync($"EXISTS {keyPrefix}{Key("seat")}", ":1");

        await redis.FailOverAsync();

        // Remove the lease's expiry, which only a renewal on the new primary can set again.
        await redis.Primary.SendAsync($"PERSIST {keyPrefix}{Key("seat")}");
        await Until(async () => await TryRenewAsync(store, term) == RenewAnswer.Renewed, "the leader renews");
        Assert.DoesNotContain("-", await redis.Primary.SendAsync($"PTTL {keyPrefix}{Key("seat")}"));
        await store.WriteAsync(term, "key", "value", TestCancellation);
        await store.AppendAsync(term, "log", "entry", 5, TestCancellation);
        Assert.Contains("value", await redis.Primary.SendAsync($"HGET {keyPrefix}{Key("ledger")} key"));
        Assert.Equal("value", (await store.ReadAsync(Election, "", TestCancellation))["key"]);
        Assert.Equal(["entry"], await store.ReadLogAsync(Election, "log", TestCancellation));
    }

    [Fact]
    public async Task A_node_that_connected_before_a_failover_waits_for_a_leader_on_the_new_primary()
    {
        var redis = await DeployAsync();
        var early = await StoreAsync(redis.ConnectionString);
        await redis.FailOverAsync();
        var late = await StoreAsync(redis.ConnectionString);
        var leader = await AcquireWhenAvailable(late, () => CreateCandidacy("late"));

        var waiting = AcquireWhenAvailable(early, () => CreateCandidacy("early", TestLeases.ForDirectCalls));

        await Task.WhenAny(waiting, UntilQueuedAsync(redis.Primary)).Unwrap();
        Assert.False(waiting.IsCompleted);
        Assert.Equal(RenewAnswer.Renewed, await late.RenewAsync(leader.Term, LongLease, TestCancellation));
    }

    [Fact]
    public async Task An_observer_ignores_a_term_that_only_the_old_primary_has_granted()
    {
        var redis = await DeployAsync();
        var store = await StoreAsync(redis.ConnectionString);
        var oldPrimary = await StoreAsync($"127.0.0.1:{redis.Primary.Port}");
        // Sentinel cannot reconfigure the old primary, which would close the observer's subscription.
        await redis.Primary.SendAsync("ACL SETUSER default -slaveof -replicaof");
        await redis.FailOverAsync();
        await AcquireWhenAvailable(store, () => CreateCandidacy("current"));
        await using var watching = store.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator();
        Assert.True(await watching.MoveNextAsync());

        await Acquire(oldPrimary, CreateCandidacy("stale"));

        Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        Assert.Equal("current", watching.Current.Leader?.NodeId);
    }

    [Fact]
    public async Task No_lease_is_acquired_or_renewed_while_any_Sentinel_promotes_a_replica()
    {
        var redis = await DeployAsync(sentinels: 2);
        var store = await StoreAsync(redis.ConnectionString);
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        // The failover stays in the state in which Sentinel does not know whether the replica is promoted.
        await redis.Replica.SendAsync("ACL SETUSER default -slaveof -replicaof");
        await redis.StartFailoverAsync();
        await redis.Sentinels[^1].UntilRespondsAsync($"SENTINEL MASTER {SentinelDeployment.Service}", "wait_promotion");

        // A Sentinel that responds late on a busy machine is ignored for that renewal, so one renewal may still
        // succeed.
        await Until(async () => await TryRenewAsync(store, term) is null, "a renewal is not confirmed");
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => Acquire(store, CreateCandidacy("node-1", election: "another")));
        Assert.Contains("Sentinel failover", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_renews_while_the_Sentinels_are_unresponsive()
    {
        var redis = await DeployAsync();
        var proxy = DisposeAfterTest(new TcpProxy(redis.Sentinels[0].Port));
        var store = await StoreAsync($"127.0.0.1:{proxy.Port},serviceName={SentinelDeployment.Service}");
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;

        proxy.BlackHole();

        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, TestCancellation));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, TestCancellation));
    }

    [Fact]
    public async Task A_Sentinel_with_an_older_epoch_does_not_move_the_store_to_its_primary()
    {
        var redis = await DeployAsync();
        var lagging = DisposeAfterTest(redis.CreateLaggingSentinel());
        await lagging.StartAsync();
        var proxy = DisposeAfterTest(new TcpProxy(redis.Sentinels[0].Port));
        // The client must know both servers, because it drops its connections if a Sentinel names an unknown one.
        var store = await StoreAsync($"127.0.0.1:{proxy.Port},serviceName={SentinelDeployment.Service}");
        await redis.FailOverAsync();
        var term = (await AcquireWhenAvailable(store, () => CreateCandidacy("node-1"))).Term;

        proxy.MoveTo(lagging.Port);
        proxy.Cut();

        await Until(
            async () =>
            {
                Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, TestCancellation));
                return (await lagging.SendAsync("CLIENT LIST"))
                    .Contains("get-master-addr-by-name", StringComparison.Ordinal);
            },
            "the store queries the lagging Sentinel");
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, TestCancellation));
    }

    private async Task<SentinelDeployment> DeployAsync(int sentinels = 1)
    {
        var deployment = DisposeAfterTest(new SentinelDeployment(sentinels));
        await deployment.StartAsync();
        return deployment;
    }
}
