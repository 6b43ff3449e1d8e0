using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

public sealed class StandbyTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public void A_lone_standby_node_leads_only_after_it_leaves_standby() => SimulatedWorld.Run(async world =>
    {
        var (node, store) = await new Nodes(world).StartAsync("a", options => options.Standby = true);
        await world.DelayAsync(Minute);
        Assert.Null(store.Candidacy);
        Assert.Equal(Role.Observer, node.Role);
        Assert.True(Assert.Single(node.Members).IsStandby);

        node.Standby = false;
        await world.DelayAsync(TimeSpan.FromMilliseconds(10));

        Assert.True(node.IsLeader);
        Assert.True(Assert.Single(node.Members) is { IsStandby: false, Priority: 0 });
    });

    [Fact]
    public void A_leader_that_enters_standby_drains_and_hands_over() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("a", options => options.WhileLeading.Add(async held =>
        {
            await SimulatedWorld.CancelledAsync(held.Resigning);
            await world.DelayAsync(TimeSpan.FromSeconds(1));
        }));
        var (follower, _) = await nodes.StartAsync("b");
        var leadership = leader.Leadership!;

        leader.Standby = true;
        await world.DelayAsync(TimeSpan.FromMilliseconds(900));
        Assert.False(follower.IsLeader);
        await world.DelayAsync(TimeSpan.FromMilliseconds(200));
        Assert.True(follower.IsLeader);
        Assert.Equal(LossReason.Resigned, leadership.EndedBecause);

        await follower.StopAsync();
        await world.DelayAsync(Minute);
        Assert.False(leader.IsLeader);
    });

    [Fact]
    public void No_leader_resigns_for_a_standby_node_with_a_higher_priority() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("a");
        var leadership = leader.Leadership!;
        var (standby, _) = await nodes.StartAsync("b", options => (options.Standby, options.Priority) = (true, 10));
        using var request = standby.Lifetime.RequestHandover();
        await world.DelayAsync(Minute);
        Assert.True(leadership.IsTrusted);

        standby.Standby = false;
        await world.DelayAsync(Minute);

        Assert.True(standby.IsLeader);
    });

    [Fact]
    public void A_lease_that_is_granted_as_the_node_enters_standby_is_released_unused() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var terms = 0;
            var (node, store) = nodes.New("a", options => options.Callbacks.BecameLeader = _ => terms++);
            store.OnAcquire = async acquire =>
            {
                var grant = await acquire();
                node.Standby = true;
                return grant;
            };
            await node.StartAsync();
            await world.DelayAsync(TimeSpan.FromMilliseconds(10));

            var (other, _) = await nodes.StartAsync("b");
            await world.DelayAsync(TimeSpan.FromMilliseconds(10));

            Assert.Equal((0, true), (terms, other.IsLeader));
        });
}
