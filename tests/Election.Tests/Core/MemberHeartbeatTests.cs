using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>
/// Verifies that the member list is accurate soon after each change, without a thundering herd of heartbeats.
/// </summary>
public sealed class MemberHeartbeatTests
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(2);

    [Fact]
    public void A_follower_publishes_its_role_within_a_retry_period_of_a_leader_change() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var followers = new List<Candidate>();
            for (var number = 2; number <= 6; number++)
                followers.Add((await nodes.StartAsync($"node-{number}", o => o.Observer = number == 6)).Candidate);
            foreach (var follower in followers)
                await world.UntilAsync(() => follower.Members.Count > 0, Nodes.LeaseDuration * 2, "the node is listed");
            await world.UntilAsync(() => followers.Exists(f => f.IsLeader), Nodes.LeaseDuration, "a node leads");
            await world.DelayAsync(RetryPeriod);
            var leader = followers.Single(f => f.IsLeader);
            await AssertRolesAndTermAsync(nodes, followers, leader);

            await leader.ResignAsync();
            await world.UntilAsync(
                () => followers.Exists(f => f.IsLeader), TimeSpan.FromSeconds(1), "another node leads");
            await world.DelayAsync(RetryPeriod);
            var next = followers.Single(f => f.IsLeader);
            await AssertRolesAsync(nodes, followers, next);
            // A new term alone does not trigger an early heartbeat.
            await world.DelayAsync(Nodes.LeaseDuration);
            await AssertRolesAndTermAsync(nodes, followers, next);
            foreach (var follower in followers.OrderBy(f => f.IsLeader))
                await follower.StopAsync();
            Assert.Empty(await nodes.Store.ListAsync(Nodes.Election, default));
        });

    [Fact]
    public void A_node_lists_itself_as_a_live_member_before_the_store_responds() => SimulatedWorld.Run(async world =>
    {
        var (node, interceptor) = new Nodes(world).New("node-1");
        interceptor.Failure = new TimeoutException();
        Assert.Empty(node.LiveMembers);
        await node.StartAsync();
        Assert.Equal(node.Id, Assert.Single(node.LiveMembers).Id);
        interceptor.Failure = null;
        await world.UntilAsync(
            () => node.IsLeader && node.Members.Count == 1, Nodes.LeaseDuration * 3, "the node leads and is listed");
        Assert.Equal(node.Id, Assert.Single(node.LiveMembers).Id);
    });

    [Fact]
    public void A_node_that_sees_the_leader_after_joining_publishes_its_role_within_a_retry_period() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, _) = await nodes.LeaderAsync("node-1");
            var all = new List<Candidate> { leader };
            for (var number = 2; number <= 6; number++)
            {
                var (follower, interceptor) = nodes.New($"node-{number}");
                interceptor.OnObserve = DelaySightings;
                await follower.StartAsync();
                all.Add(follower);
            }

            await world.DelayAsync(TimeSpan.FromSeconds(0.4));
            Assert.Equal(
                5, (await nodes.Store.ListAsync(Nodes.Election, default)).Count(m => m.Role == Role.Candidate));
            await world.DelayAsync(TimeSpan.FromSeconds(0.2) + RetryPeriod);
            await AssertRolesAndTermAsync(nodes, all, leader);

            async IAsyncEnumerable<Sighting> DelaySightings(IAsyncEnumerable<Sighting> sightings)
            {
                await foreach (var sighting in sightings)
                {
                    await world.DelayAsync(TimeSpan.FromSeconds(0.5));
                    yield return sighting;
                }
            }
        });

    [Fact]
    public void A_new_leader_sends_one_immediate_heartbeat_and_none_when_it_observes_its_own_term() =>
        SimulatedWorld.Run(async world =>
        {
            var (single, interceptor) = new Nodes(world).New("node-1");
            var heartbeats = new List<Role>();
            interceptor.OnHeartbeat = () => heartbeats.Add(single.Role);
            await single.UntilLeadingAsync();
            await world.DelayAsync(TimeSpan.FromMilliseconds(1));
            Assert.Equal(Role.Leader, heartbeats[^1]);
            var before = heartbeats.Count;
            await world.DelayAsync(RetryPeriod);
            Assert.Equal(before, heartbeats.Count);
        });

    [Fact]
    public void A_heartbeat_is_sent_early_on_becoming_a_candidate_and_otherwise_once_per_lease_duration() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (_, interceptor) = await nodes.LeaderAsync("node-1");
            var (follower, followerStore) = nodes.New("node-2");
            var heartbeats = new List<(long At, Role Role)>();
            // This node can never acquire the lease, so it stays a candidate long enough to be observed.
            followerStore.OnAcquire = _ => throw new StoreUnavailableException("the connection is closed");
            followerStore.OnHeartbeat = () => heartbeats.Add((world.Clock.Now, follower.Role));
            await follower.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration * 3);
            Assert.Equal(Role.Follower, heartbeats[^1].Role);
            heartbeats.Clear();
            await world.DelayAsync(Nodes.LeaseDuration * 3);
            Assert.Equal(3, heartbeats.Count);

            heartbeats.Clear();
            interceptor.Failure = new StoreUnavailableException("cut off");
            await world.UntilAsync(() => follower.Role == Role.Candidate, Nodes.LeaseDuration * 3, "no node leads");
            await world.DelayAsync(RetryPeriod);
            Assert.Equal(Role.Candidate, heartbeats[^1].Role);
            Assert.Contains(await nodes.Store.ListAsync(Nodes.Election, default), m =>
                m is { Id.NodeId: "node-2", Role: Role.Candidate });
        });

    [Fact]
    public void A_handover_triggers_no_extra_heartbeat_from_nodes_whose_role_is_unchanged() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, _) = await nodes.LeaderAsync("node-1");
            var followers = new List<Candidate>();
            var heartbeats = new List<(string Node, long At)>();
            for (var number = 2; number <= 9; number++)
            {
                var (follower, interceptor) = nodes.New($"node-{number}");
                followers.Add(follower);
                interceptor.OnHeartbeat = () => heartbeats.Add((follower.Id.NodeId, world.Clock.Now));
                await follower.StartAsync();
            }

            await world.DelayAsync(Nodes.LeaseDuration * 3);
            var settled = world.Clock.Now - Nodes.LeaseDuration.Ticks;
            var resigned = leader.ResignAsync();
            await world.DelayAsync(Nodes.LeaseDuration * 3);
            Assert.True(await resigned);
            var next = Assert.Single(followers, f => f.IsLeader);
            foreach (var follower in followers.Where(f => f != next))
            {
                // A follower's heartbeats must be a full lease duration apart, because an extra one would carry no new
                // information.
                var times =
                    heartbeats.Where(b => b.Node == follower.Id.NodeId && b.At >= settled).Select(b => b.At).ToList();
                Assert.InRange(times.Count, 3, 4);
                Assert.All(times.Zip(times.Skip(1)), pair =>
                    Assert.InRange(pair.Second - pair.First, Nodes.LeaseDuration.Ticks, long.MaxValue));
            }
        });

    [Fact]
    public void A_leader_whose_trust_window_has_ended_is_not_listed_as_leader_while_its_work_drains() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, interceptor) = await nodes.LeaderAsync("node-1", o => o.WhileLeading.Add(async held =>
            {
                while (held.IsTrusted)
                    await world.DelayAsync(TimeSpan.FromMilliseconds(100));
                await world.DelayAsync(TimeSpan.FromSeconds(5));
            }));
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(Role.Leader, Assert.Single(await nodes.Store.ListAsync(Nodes.Election, default)).Role);
            interceptor.OnRenew = (_, _) => throw new StoreUnavailableException("no renewals");
            await world.UntilAsync(() => !leader.IsLeader, Nodes.LeaseDuration * 2, "trust ends");
            await world.DelayAsync(TimeSpan.FromMilliseconds(10));
            Assert.NotEqual(Role.Leader, Assert.Single(await nodes.Store.ListAsync(Nodes.Election, default)).Role);
        });

    [Fact]
    public void The_leader_removes_unresponsive_members_from_the_member_list() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        await nodes.Store.HeartbeatAsync(
            new Member(Nodes.Election, new CandidateId("dead", "x"), Role.Leader, 9, null, 0), default);
        var (leader, _) = await nodes.LeaderAsync("node-1", o => o.NodeTimeout = TimeSpan.FromSeconds(25));
        await world.DelayAsync(TimeSpan.FromSeconds(24));
        Assert.Equal(2, (await nodes.Store.ListAsync(Nodes.Election, default)).Count);
        Assert.DoesNotContain(leader.LiveMembers, m => m.Id.NodeId == "dead");
        await world.DelayAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["node-1"], (await nodes.Store.ListAsync(Nodes.Election, default)).Select(m => m.Id.NodeId));
        Assert.Equal(["node-1"], leader.LiveMembers.Select(m => m.Id.NodeId));
    });

    [Fact]
    public void A_dead_member_leaves_all_member_lists_within_one_lease_duration_after_the_node_timeout() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, _) = await nodes.LeaderAsync("node-1");
            var (follower, _) = await nodes.StartAsync("node-2");
            await world.DelayAsync(Nodes.LeaseDuration * 4.3);
            var diedAt = new Dictionary<string, long>();
            var (removedOnLeader, removedOnFollower) =
                (new Dictionary<string, TimeSpan>(), new Dictionary<string, TimeSpan>());
            var timeout = leader.NodeTimeout;
            foreach (var pause in new[] { 1.1, 6.7, 0.2, 13.9, 3.3 })
            {
                var name = $"dead-{diedAt.Count}";
                diedAt[name] = world.Clock.Now;
                await nodes.Store.HeartbeatAsync(
                    new Member(Nodes.Election, new CandidateId(name, "x"), Role.Follower, 0, null, 0), default);
                await world.DelayAsync(TimeSpan.FromSeconds(pause));
            }

            await world.UntilAsync(
                () => leader.Members.Count == 7 && follower.Members.Count == 7,
                Nodes.LeaseDuration * 1.1,
                "all members are listed");
            await world.UntilAsync(
                AreAllRemoved, timeout + Nodes.LeaseDuration, "all dead members are removed from both lists");
            Assert.All(removedOnLeader.Values, elapsed =>
                Assert.InRange(elapsed, timeout, timeout + TimeSpan.FromMilliseconds(10)));
            Assert.All(removedOnFollower.Values, elapsed =>
                Assert.InRange(elapsed, timeout, timeout + Nodes.LeaseDuration + TimeSpan.FromMilliseconds(10)));
            Assert.Equal(5, removedOnFollower.Count);

            bool AreAllRemoved()
            {
                RecordRemovals(leader, removedOnLeader);
                RecordRemovals(follower, removedOnFollower);
                return removedOnLeader.Count == diedAt.Count && removedOnFollower.Count == diedAt.Count;
            }

            void RecordRemovals(Candidate node, Dictionary<string, TimeSpan> removedAfter)
            {
                foreach (var (name, at) in diedAt)
                {
                    if (node.Members.All(m => m.Id.NodeId != name))
                        removedAfter.TryAdd(name, TimeSpan.FromTicks(world.Clock.Now - at));
                }
            }
        });

    [Fact]
    public void With_all_members_alive_only_the_leader_checks_for_stale_members_once_per_node_timeout() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, interceptor) = await nodes.LeaderAsync("node-1");
            var (heartbeats, removals, followerRemovals) = (0, 0, 0);
            interceptor.OnHeartbeat = () => heartbeats++;
            interceptor.OnRemoveStale = () => removals++;
            for (var number = 2; number <= 5; number++)
            {
                var (follower, followerStore) = nodes.New($"node-{number}");
                followerStore.OnRemoveStale = () => followerRemovals++;
                await follower.StartAsync();
            }

            await world.DelayAsync(Nodes.LeaseDuration * 4);
            (heartbeats, removals) = (0, 0);
            await world.DelayAsync(leader.NodeTimeout * 10);
            Assert.InRange(removals, 9, 10);
            Assert.InRange(heartbeats, 29, 31);
            // Simulates a store whose timestamps come from several clocks: a live member whose clock is behind appears
            // unresponsive.
            interceptor.HeartbeatResult = self =>
            {
                _ = nodes.Store.HeartbeatAsync(self, default).AsTask();
                var now = world.Clock.GetUtcNow();
                return
                [
                    .. leader.Members.Select(m =>
                        m with { LastHeartbeat = m.Id == leader.Id ? now : now.AddHours(-1) }),
                ];
            };
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            (heartbeats, removals) = (0, 0);
            await world.DelayAsync(leader.NodeTimeout * 10);
            Assert.InRange(removals, 29, 31);
            Assert.InRange(heartbeats, 29, 31);
            Assert.Equal(0, followerRemovals);
        }, limit: TimeSpan.FromMinutes(15));

    [Fact]
    public void A_failing_member_cleanup_does_not_stop_heartbeats() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        await nodes.Store.HeartbeatAsync(
            new Member(Nodes.Election, new CandidateId("dead", "x"), Role.Follower, 0, null, 0), default);
        var (leader, interceptor) = await nodes.LeaderAsync("node-1");
        var heartbeats = 0;
        interceptor.OnHeartbeat = () => heartbeats++;
        interceptor.OnRemoveStale = () => throw new StoreUnavailableException("no permission to delete");
        await world.DelayAsync(leader.NodeTimeout * 3);
        Assert.InRange(heartbeats, 9, 9 * 5);
        interceptor.OnRemoveStale = null;
        await world.UntilAsync(
            () => leader.Members.Count == 1, Nodes.LeaseDuration * 1.1, "the dead member is removed");
    });

    private static async Task AssertRolesAndTermAsync(Nodes nodes, List<Candidate> followers, Candidate leader)
    {
        await AssertRolesAsync(nodes, followers, leader);
        Assert.All(await nodes.Store.ListAsync(Nodes.Election, default), m =>
            Assert.Equal(leader.Leadership!.Token, m.Term));
    }

    private static async Task AssertRolesAsync(Nodes nodes, List<Candidate> followers, Candidate leader)
    {
        var members = await nodes.Store.ListAsync(Nodes.Election, default);
        Assert.Equal(followers.Count, members.Count);
        Assert.All(members, m => Assert.Equal(followers.Single(f => f.Id == m.Id).Role, m.Role));
        Assert.Equal(Role.Leader, members.Single(m => m.Id == leader.Id).Role);
    }
}
