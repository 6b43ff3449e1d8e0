using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>Tests what a node observes about the leader and the other nodes.</summary>
public sealed class ObservingTests
{
    [Fact]
    public void Nodes_that_start_together_spread_out_their_heartbeats() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var heartbeats = new List<long>();
        for (var i = 0; i < 50; i++)
        {
            // The nodes are observers, because a role change would trigger an additional heartbeat.
            var (node, store) = nodes.New($"node-{i}", o => o.Observer = true);
            store.OnHeartbeat = () => heartbeats.Add(world.Clock.Now);
            await node.StartAsync();
        }

        var leaseDuration = Nodes.LeaseDuration;
        await world.DelayAsync(leaseDuration * 2);
        heartbeats.Clear();
        await world.DelayAsync(leaseDuration);
        Assert.InRange(heartbeats.Count, 49, 51);
        Assert.True(
            heartbeats.GroupBy(at => at / (leaseDuration.Ticks / 10)).Max(g => g.Count()) <= 15,
            "heartbeats must be spread roughly evenly over the lease duration");
    });

    [Fact]
    public void A_new_leader_knows_the_leaderless_duration_whether_its_grant_or_a_watch_event_arrives_first() =>
        SimulatedWorld.Run(async world =>
        {
            foreach (var delay in new[] { TimeSpan.Zero, TimeSpan.FromMilliseconds(50) })
            {
                var (leader, store) = await new Nodes(world).LeaderAsync("node-1");
                store.OnAcquire = async next =>
                {
                    var grant = await next();
                    await world.DelayAsync(delay);
                    return grant;
                };
                store.Failure = new StoreUnavailableException("unavailable");
                await world.UntilAsync(() => !leader.IsLeader, TimeSpan.FromSeconds(11), "trust ends");
                await world.DelayAsync(TimeSpan.FromSeconds(30));
                store.Failure = null;
                await world.UntilAsync(() => leader.IsLeader, TimeSpan.FromSeconds(30), "the node leads again");
                Assert.InRange(
                    leader.Leadership!.LeaderlessBefore!.Value, TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(60));
                await leader.StopAsync();
            }
        });

    [Fact]
    public void A_follower_snapshot_contains_the_leader_the_term_and_the_members() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("node-1", o => o.Address = () => "http://127.0.0.1:8081");
        var (follower, _) = await nodes.StartAsync("node-2");
        await world.DelayAsync(TimeSpan.FromSeconds(15));
        var seen = follower.Snapshot();
        Assert.Equal(Role.Follower, seen.Role);
        Assert.False(seen.IsLeader);
        Assert.Equal(leader.Leadership!.Token, seen.Term);
        Assert.Equal("http://127.0.0.1:8081", seen.Leader!.Address);
        Assert.InRange(seen.LeaseRemaining, TimeSpan.FromSeconds(6), Nodes.LeaseDuration);
        Assert.Equal(["node-1", "node-2"], seen.Members.Select(m => m.Id.NodeId));
        Assert.Equal([Role.Leader, Role.Follower], seen.Members.Select(m => m.Role));
    });

    [Fact]
    public void An_observer_sees_the_leader_and_never_campaigns() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (observer, _) = await nodes.StartAsync("watcher", o => o.Observer = true);
        await world.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(Role.Observer, observer.Role);
        Assert.Null(observer.Leader);
        await nodes.LeaderAsync("node-1");
        await world.DelayAsync(TimeSpan.FromSeconds(11));
        Assert.Equal("node-1", observer.Leader?.NodeId);
        Assert.Contains(observer.Members, m => m is { Id.NodeId: "watcher", Role: Role.Observer });
    });

    [Fact]
    public void Campaigning_as_an_observer_throws_instead_of_waiting_forever() => SimulatedWorld.Run(async world =>
    {
        var (observer, _) = new Nodes(world).New("watcher", o => o.Observer = true);
        var campaign = observer.CampaignAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.True(campaign.IsCompleted, "the campaign is still waiting");
        var exception = await Assert.ThrowsAsync<InvalidOperationException>(() => campaign);
        Assert.StartsWith("watcher is an observer of election 'jobs'", exception.Message, StringComparison.Ordinal);
        // The failed campaign did not start the observer, so it can still be started.
        Assert.Equal(Role.Stopped, observer.Role);
        await observer.StartAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(Role.Observer, observer.Role);
    });

    [Fact]
    public void Two_processes_with_the_same_node_ID_are_separate_candidates() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (one, _) = await nodes.LeaderAsync("node-1");
        var (other, _) = await nodes.StartAsync("node-1");
        await world.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.True(one.IsLeader);
        Assert.False(other.IsLeader);
        Assert.Equal(2, one.Members.Count);
        Assert.NotEqual(one.Id.Incarnation, other.Id.Incarnation);
    });

    [Fact]
    public void After_store_data_loss_a_follower_waits_until_the_known_leader_has_stepped_down() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, interceptor) = await nodes.LeaderAsync("node-1");
            var (follower, _) = await nodes.StartAsync("node-2");
            await world.DelayAsync(TimeSpan.FromSeconds(30));
            var held = leader.Leadership!;
            // Only the leader is cut off, and then the store loses its data.
            interceptor.Failure = new StoreUnavailableException("cut off");
            nodes.Wipe();
            await world.UntilAsync(() => follower.IsLeader, Nodes.LeaseDuration * 2, "the follower eventually leads");
            Assert.False(held.IsTrusted);
            Assert.True(follower.Leadership!.Token > held.Token);
        });
}
