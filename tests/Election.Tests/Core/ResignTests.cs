using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>
/// Tests the graceful end of a leadership: leader work is signaled and drains, and only then is the lease released.
/// </summary>
public sealed class ResignTests
{
    [Fact]
    public void Renewals_continue_while_work_drains_and_the_lease_is_released_afterwards() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var drained = false;
            var releasedAfterDrain = false;
            var (leader, interceptor) = await nodes.LeaderAsync("node-1", o =>
            {
                o.DrainLimit = TimeSpan.FromSeconds(30);
                o.WhileLeading.Add(async held =>
                {
                    await SimulatedWorld.CancelledAsync(held.Resigning);
                    await world.DelayAsync(TimeSpan.FromSeconds(20));
                    Assert.True(
                        held.IsTrusted, "the node must remain leader through a drain that outlasts the lease duration");
                    drained = true;
                });
            });
            interceptor.OnRelease = () =>
            {
                releasedAfterDrain = drained;
                Assert.False(leader.IsLeader, "the leader must step down before it releases the lease");
            };
            var before = interceptor.Renewals;
            Assert.True(await leader.ResignAsync());
            Assert.True(releasedAfterDrain);
            Assert.True(interceptor.Renewals > before + 4);
        });

    [Fact]
    public void A_resigned_leader_yields_to_a_new_node_that_its_heartbeat_discovers_first() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, interceptor) = await nodes.LeaderAsync("node-1");
            await world.DelayAsync(TimeSpan.FromMilliseconds(100));
            await nodes.Store.HeartbeatAsync(
                new Member(Nodes.Election, new CandidateId("node-2", "new"), Role.Follower, 0, null, 0),
                CancellationToken.None);
            interceptor.ListWaitsFor = Task.Delay(TimeSpan.FromMilliseconds(100), world.Clock);
            await leader.ResignAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.False(leader.IsLeader);
        });

    [Fact]
    public void Work_that_observes_only_the_loss_is_canceled_at_the_drain_limit() => SimulatedWorld.Run(async world =>
    {
        var canceledAt = 0L;
        var (leader, _) = await new Nodes(world).LeaderAsync("node-1", o =>
        {
            o.DrainLimit = TimeSpan.FromSeconds(4);
            o.WhileLeading.Add(async held =>
            {
                await SimulatedWorld.CancelledAsync(held.Lost);
                canceledAt = world.Clock.Now;
            });
        });
        var signaledAt = world.Clock.Now;
        await leader.ResignAsync();
        Assert.Equal(TimeSpan.FromSeconds(4), TimeSpan.FromTicks(canceledAt - signaledAt));
    });

    [Fact]
    public void A_candidate_without_a_host_gives_up_on_work_that_hangs_after_30_s() => SimulatedWorld.Run(async world =>
    {
        var (leader, _) = await new Nodes(world).LeaderAsync(
            "node-1", options => options.WhileLeading.Add(_ => new TaskCompletionSource().Task));
        var held = leader.Leadership!;
        var signaledAt = world.Clock.Now;

        _ = leader.ResignAsync();
        await held.EndNotified;

        Assert.Equal(TimeSpan.FromSeconds(30), TimeSpan.FromTicks(world.Clock.Now - signaledAt));
    });

    [Fact]
    public void A_resigned_leader_yields_to_other_candidates_but_campaigns_again_if_none_takes_over() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (first, _) = await nodes.LeaderAsync("node-1");
            var (second, _) = await nodes.StartAsync("node-2");
            var (third, _) = await nodes.StartAsync("node-3");
            await world.DelayAsync(TimeSpan.FromSeconds(25));
            await first.ResignAsync();
            await world.UntilAsync(() => second.IsLeader, TimeSpan.FromSeconds(1), "the second node leads");
            var resignedAt = world.Clock.Now;
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            await second.StopAsync();
            await world.UntilAsync(
                () => third.IsLeader,
                TimeSpan.FromSeconds(1),
                "the third node leads, although the first would be ahead of it in the queue");

            await third.StopAsync();
            await world.UntilAsync(
                () => first.IsLeader,
                TimeSpan.FromSeconds(4),
                "the first node leads again, because no other node acquires the lease");
            Assert.True(
                world.Clock.Now - resignedAt < Nodes.LeaseDuration.Ticks,
                "the first node must lead again within one lease duration");
        });

    [Fact]
    public void A_node_that_just_joined_takes_over_from_a_resigned_leader() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (first, _) = await nodes.LeaderAsync("node-1");
        await world.DelayAsync(TimeSpan.FromSeconds(25));
        var (second, interceptor) = nodes.New("node-2");
        interceptor.OnAcquire = async acquire =>
        {
            // A process that has just started needs a moment before it joins the queue for the lease.
            await Task.Delay(TimeSpan.FromMilliseconds(200), world.Clock);
            return await acquire();
        };
        await second.StartAsync();
        await world.DelayAsync(TimeSpan.FromMilliseconds(100));
        await first.ResignAsync();
        await world.UntilAsync(
            () => first.IsLeader || second.IsLeader, TimeSpan.FromSeconds(1), "one of the two nodes leads");
        Assert.True(second.IsLeader);
    });

    [Fact]
    public void Two_resigned_nodes_do_not_leave_the_election_leaderless_for_a_lease_duration() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (first, _) = await nodes.LeaderAsync("node-1");
            var (second, _) = await nodes.StartAsync("node-2");
            await world.DelayAsync(TimeSpan.FromSeconds(25));
            await first.ResignAsync();
            await world.UntilAsync(() => second.IsLeader, TimeSpan.FromSeconds(1), "the second node leads");
            await second.ResignAsync();
            await world.UntilAsync(
                () => first.IsLeader || second.IsLeader, TimeSpan.FromSeconds(4), "one of the two nodes leads again");
        });

    [Fact]
    public void Each_of_many_quick_resignations_goes_to_the_other_node() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("node-1");
        var (follower, _) = await nodes.StartAsync("node-2");
        for (var round = 1; round <= 14; round++, (leader, follower) = (follower, leader))
        {
            await world.DelayAsync(TimeSpan.FromMilliseconds(round * 130));
            await leader.ResignAsync();
            await world.UntilAsync(() => follower.IsLeader, TimeSpan.FromSeconds(1), $"handover {round}");
        }
    });

    [Fact]
    public void A_resigned_leader_with_higher_priority_does_not_preempt_until_it_campaigns_again() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (preferred, _) = await nodes.LeaderAsync("node-1", o => o.Priority = 5);
            var leaders = new List<string>();
            var (other, _) =
                await nodes.StartAsync("node-2", o => o.Callbacks.NewLeader = leader => leaders.Add(leader.NodeId));
            await world.DelayAsync(TimeSpan.FromSeconds(25));
            await preferred.ResignAsync();
            await world.UntilAsync(() => other.IsLeader, TimeSpan.FromSeconds(1), "the other node leads");
            var term = other.Leadership!.Token;
            await world.DelayAsync(Nodes.LeaseDuration - TimeSpan.FromMilliseconds(100));
            Assert.Equal(term, other.Leadership?.Token);
            await world.UntilAsync(
                () => preferred.IsLeader, TimeSpan.FromMinutes(1), "the higher-priority node leads again");
            Assert.Equal(["node-1", "node-2", "node-1"], leaders);
        });

    [Fact]
    public void A_single_node_campaigns_again_immediately_after_resigning() => SimulatedWorld.Run(async world =>
    {
        var (single, _) = await new Nodes(world).LeaderAsync("node-1");
        var term = single.Leadership!.Token;
        await single.ResignAsync();
        await world.UntilAsync(() => single.IsLeader, TimeSpan.FromSeconds(1), "the node leads again");
        Assert.True(single.Leadership!.Token > term);
    });

    [Fact]
    public void A_higher_priority_preempts_the_leader_after_the_drain_but_an_equal_priority_does_not() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            LossReason? reason = null;
            var drained = false;
            var (first, _) = await nodes.LeaderAsync("node-2", o =>
            {
                o.Priority = 5;
                o.Callbacks.LostLeadership = (_, lossReason) => reason = lossReason;
                o.WhileLeading.Add(async held =>
                {
                    await SimulatedWorld.CancelledAsync(held.Resigning);
                    await world.DelayAsync(TimeSpan.FromSeconds(2));
                    drained = held.IsTrusted;
                });
            });
            await nodes.StartAsync("node-1", o => o.Priority = 5);
            await world.DelayAsync(TimeSpan.FromMinutes(2));
            Assert.True(first.IsLeader);
            var (preferred, _) = await nodes.StartAsync("node-9", o => o.Priority = 6);
            await world.UntilAsync(() => preferred.IsLeader, TimeSpan.FromMinutes(1), "the higher-priority node leads");
            Assert.Equal((LossReason.Preempted, true), (reason, drained));
            await world.DelayAsync(TimeSpan.FromMinutes(2));
            Assert.True(preferred.IsLeader, "leadership must not flap");
        });

    [Fact]
    public void Stopping_resigns_and_removes_the_node_from_the_member_list() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        LossReason? reason = null;
        var (first, _) =
            await nodes.LeaderAsync("node-1", o => o.Callbacks.LostLeadership = (_, lossReason) => reason = lossReason);
        var (second, _) = await nodes.StartAsync("node-2");
        await world.DelayAsync(TimeSpan.FromSeconds(1));
        await first.StopAsync();
        Assert.Equal(LossReason.Stopped, reason);
        Assert.Equal(Role.Stopped, first.Role);
        Assert.Equal(["node-2"], (await nodes.Store.ListAsync(Nodes.Election, default)).Select(m => m.Id.NodeId));
        await world.UntilAsync(() => second.IsLeader, TimeSpan.FromMilliseconds(100), "the second node leads");
    });

    [Fact]
    public void The_next_campaign_waits_for_slow_work_of_the_previous_term_to_finish() =>
        SimulatedWorld.Run(async world =>
        {
            var running = 0;
            var (leader, interceptor) = await new Nodes(world)
                .LeaderAsync("node-1", o => o.WhileLeading.Add(async held =>
                {
                    Assert.Equal(1, ++running);
                    await SimulatedWorld.CancelledAsync(held.Lost);
                    await world.DelayAsync(TimeSpan.FromSeconds(2));
                    running--;
                }));
            interceptor.OnRenew = (_, _) =>
            {
                interceptor.OnRenew = null;
                return new ValueTask<RenewAnswer>(RenewAnswer.Lost);
            };
            await world.UntilAsync(() => !leader.IsLeader, Nodes.LeaseDuration, "the node loses the lease");
            await world.UntilAsync(() => leader.IsLeader, Nodes.LeaseDuration * 3, "the node leads again");
            Assert.Equal(1, running);
        });
}
