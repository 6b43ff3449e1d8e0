using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>
/// Verifies that the member list is accurate soon after each change, without a thundering herd of heartbeats.
/// </summary>
public sealed class MemberHeartbeatTests
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(2);

    [Fact]
    public void A_follower_publishes_its_role_within_a_retry_period_of_a_leader_change() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var followers = new List<Candidate>();
        for (var number = 2; number <= 6; number++)
            followers.Add((await nodes.StartAsync($"node-{number}", o => o.Observer = number == 6)).Candidate);
        foreach (var follower in followers)
            await world.UntilAsync(() => follower.Members.Count > 0, Nodes.Lease * 2, "the node is listed");
        await world.UntilAsync(() => followers.Exists(f => f.IsLeader), Nodes.Lease, "a node leads");
        await world.PassAsync(RetryPeriod);
        var leader = followers.Single(f => f.IsLeader);
        await AreAsync(nodes, followers, leader);

        await leader.ResignAsync();
        await world.UntilAsync(() => followers.Exists(f => f.IsLeader), TimeSpan.FromSeconds(1), "another node leads");
        await world.PassAsync(RetryPeriod);
        var next = followers.Single(f => f.IsLeader);
        await RolesAreAsync(nodes, followers, next);
        // A new term alone does not trigger an early heartbeat.
        await world.PassAsync(Nodes.Lease);
        await AreAsync(nodes, followers, next);
        foreach (var follower in followers.OrderBy(f => f.IsLeader))
            await follower.StopAsync();
        Assert.Empty(await nodes.Store.ListAsync(Nodes.Election, default));
    });

    [Fact]
    public void A_node_lists_itself_as_a_live_member_before_the_store_responds() => SimulatedWorld.Run(async world =>
    {
        var (node, way) = new Nodes(world).New("node-1");
        way.Away = new TimeoutException();
        Assert.Empty(node.LiveMembers);
        await node.StartAsync();
        Assert.Equal(node.Id, Assert.Single(node.LiveMembers).Id);
        way.Away = null;
        await world.UntilAsync(() => node.IsLeader && node.Members.Count == 1, Nodes.Lease * 3, "the node leads and is listed");
        Assert.Equal(node.Id, Assert.Single(node.LiveMembers).Id);
    });

    [Fact]
    public void A_node_that_sees_the_leader_after_joining_publishes_its_role_within_a_retry_period() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("node-1");
        var all = new List<Candidate> { leader };
        for (var number = 2; number <= 6; number++)
        {
            var (follower, way) = nodes.New($"node-{number}");
            way.OnObserve = Late;
            await follower.StartAsync();
            all.Add(follower);
        }

        await world.PassAsync(TimeSpan.FromSeconds(0.4));
        Assert.Equal(5, (await nodes.Store.ListAsync(Nodes.Election, default)).Count(m => m.Role == Role.Candidate));
        await world.PassAsync(TimeSpan.FromSeconds(0.2) + RetryPeriod);
        await AreAsync(nodes, all, leader);

        async IAsyncEnumerable<Sighting> Late(IAsyncEnumerable<Sighting> sightings)
        {
            await foreach (var sighting in sightings)
            {
                await world.PassAsync(TimeSpan.FromSeconds(0.5));
                yield return sighting;
            }
        }
    });

    [Fact]
    public void A_new_leader_sends_one_immediate_heartbeat_and_none_when_it_observes_its_own_term() => SimulatedWorld.Run(async world =>
    {
        var (only, way) = new Nodes(world).New("node-1");
        var beats = new List<Role>();
        way.OnHeartbeat = () => beats.Add(only.Role);
        await only.UntilLeadingAsync();
        await world.PassAsync(TimeSpan.FromMilliseconds(1));
        Assert.Equal(Role.Leader, beats[^1]);
        var before = beats.Count;
        await world.PassAsync(RetryPeriod);
        Assert.Equal(before, beats.Count);
    });

    [Fact]
    public void A_node_publishes_becoming_a_candidate_and_an_unchanged_role_only_once_per_period() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (_, way) = await nodes.LeaderAsync("node-1");
        var (follower, own) = nodes.New("node-2");
        var beats = new List<(long At, Role Role)>();
        // This node can never acquire the lease, so it stays a candidate long enough to be observed.
        own.OnAcquire = _ => throw new StoreUnavailableException("the connection is closed");
        own.OnHeartbeat = () => beats.Add((world.Clock.Now, follower.Role));
        await follower.StartAsync();
        await world.PassAsync(Nodes.Lease * 3);
        Assert.Equal(Role.Follower, beats[^1].Role);
        beats.Clear();
        await world.PassAsync(Nodes.Lease * 3);
        Assert.Equal(3, beats.Count);

        beats.Clear();
        way.Away = new StoreUnavailableException("cut off");
        await world.UntilAsync(() => follower.Role == Role.Candidate, Nodes.Lease * 3, "no node leads");
        await world.PassAsync(RetryPeriod);
        Assert.Equal(Role.Candidate, beats[^1].Role);
        Assert.Contains(await nodes.Store.ListAsync(Nodes.Election, default), m => m is { Id.NodeId: "node-2", Role: Role.Candidate });
    });

    [Fact]
    public void A_handover_triggers_no_extra_heartbeat_from_nodes_whose_role_is_unchanged() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("node-1");
        var followers = new List<Candidate>();
        var beats = new List<(string Node, long At)>();
        for (var number = 2; number <= 9; number++)
        {
            var (follower, way) = nodes.New($"node-{number}");
            followers.Add(follower);
            way.OnHeartbeat = () => beats.Add((follower.Id.NodeId, world.Clock.Now));
            await follower.StartAsync();
        }

        await world.PassAsync(Nodes.Lease * 3);
        var settled = world.Clock.Now - Nodes.Lease.Ticks;
        var resigned = leader.ResignAsync();
        await world.PassAsync(Nodes.Lease * 3);
        Assert.True(await resigned);
        var next = Assert.Single(followers, f => f.IsLeader);
        foreach (var follower in followers.Where(f => f != next))
        {
            // The heartbeats must be a full period apart, because an extra one would carry no new information.
            var own = beats.Where(b => b.Node == follower.Id.NodeId && b.At >= settled).Select(b => b.At).ToList();
            Assert.InRange(own.Count, 3, 4);
            Assert.All(own.Zip(own.Skip(1)), pair => Assert.InRange(pair.Second - pair.First, Nodes.Lease.Ticks, long.MaxValue));
        }
    });

    [Fact]
    public void A_leader_whose_trust_has_ended_is_not_listed_as_leader_while_its_work_drains() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, way) = await nodes.LeaderAsync("node-1", o => o.WhileLeading.Add(async held =>
        {
            while (held.IsTrusted)
                await world.PassAsync(TimeSpan.FromMilliseconds(100));
            await world.PassAsync(TimeSpan.FromSeconds(5));
        }));
        await world.PassAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(Role.Leader, Assert.Single(await nodes.Store.ListAsync(Nodes.Election, default)).Role);
        way.OnRenew = (_, _) => throw new StoreUnavailableException("no renewals");
        await world.UntilAsync(() => !leader.IsLeader, Nodes.Lease * 2, "trust ends");
        await world.PassAsync(TimeSpan.FromMilliseconds(10));
        Assert.NotEqual(Role.Leader, Assert.Single(await nodes.Store.ListAsync(Nodes.Election, default)).Role);
    });

    [Fact]
    public void The_leader_removes_unresponsive_members_from_the_list() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        await nodes.Store.HeartbeatAsync(new Member(Nodes.Election, new CandidateId("dead", "x"), Role.Leader, 9, null, 0), default);
        var (leader, _) = await nodes.LeaderAsync("node-1", o => o.NodeTimeout = TimeSpan.FromSeconds(25));
        await world.PassAsync(TimeSpan.FromSeconds(24));
        Assert.Equal(2, (await nodes.Store.ListAsync(Nodes.Election, default)).Count);
        Assert.DoesNotContain(leader.LiveMembers, m => m.Id.NodeId == "dead");
        await world.PassAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["node-1"], (await nodes.Store.ListAsync(Nodes.Election, default)).Select(m => m.Id.NodeId));
        Assert.Equal(["node-1"], leader.LiveMembers.Select(m => m.Id.NodeId));
    });

    [Fact]
    public void A_dead_member_leaves_all_lists_within_one_lease_duration_after_the_node_timeout() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, _) = await nodes.LeaderAsync("node-1");
        var (follower, _) = await nodes.StartAsync("node-2");
        await world.PassAsync(Nodes.Lease * 4.3);
        var diedAt = new Dictionary<string, long>();
        var (onLeaders, onFollowers) = (new Dictionary<string, TimeSpan>(), new Dictionary<string, TimeSpan>());
        var timeout = leader.NodeTimeout;
        foreach (var pause in new[] { 1.1, 6.7, 0.2, 13.9, 3.3 })
        {
            var name = $"dead-{diedAt.Count}";
            diedAt[name] = world.Clock.Now;
            await nodes.Store.HeartbeatAsync(new Member(Nodes.Election, new CandidateId(name, "x"), Role.Follower, 0, null, 0), default);
            await world.PassAsync(TimeSpan.FromSeconds(pause));
        }

        await world.UntilAsync(() => leader.Members.Count == 7 && follower.Members.Count == 7, Nodes.Lease * 1.1, "all members are listed");
        await world.UntilAsync(Look, timeout + Nodes.Lease, "all dead members are removed from both lists");
        Assert.All(onLeaders.Values, silence => Assert.InRange(silence, timeout, timeout + TimeSpan.FromMilliseconds(10)));
        Assert.All(onFollowers.Values, silence => Assert.InRange(silence, timeout, timeout + Nodes.Lease + TimeSpan.FromMilliseconds(10)));
        Assert.Equal(5, onFollowers.Count);

        bool Look()
        {
            Note(leader, onLeaders);
            Note(follower, onFollowers);
            return onLeaders.Count == diedAt.Count && onFollowers.Count == diedAt.Count;
        }

        void Note(Candidate node, Dictionary<string, TimeSpan> gone)
        {
            foreach (var (name, at) in diedAt)
            {
                if (node.Members.All(m => m.Id.NodeId != name))
                    gone.TryAdd(name, TimeSpan.FromTicks(world.Clock.Now - at));
            }
        }
    });

    [Fact]
    public void With_all_members_alive_only_the_leader_runs_cleanup_once_per_node_timeout() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (leader, way) = await nodes.LeaderAsync("node-1");
        var (beats, removals, byFollowers) = (0, 0, 0);
        way.OnHeartbeat = () => beats++;
        way.OnRemoveStale = () => removals++;
        for (var number = 2; number <= 5; number++)
        {
            var (follower, own) = nodes.New($"node-{number}");
            own.OnRemoveStale = () => byFollowers++;
            await follower.StartAsync();
        }

        await world.PassAsync(Nodes.Lease * 4);
        (beats, removals) = (0, 0);
        await world.PassAsync(leader.NodeTimeout * 10);
        Assert.InRange(removals, 9, 10);
        Assert.InRange(beats, 29, 31);
        // Simulates a store whose timestamps come from several clocks: a live member whose clock is behind appears
        // unresponsive.
        way.Recalls = self =>
        {
            _ = nodes.Store.HeartbeatAsync(self, default).AsTask();
            var now = world.Clock.GetUtcNow();
            return [.. leader.Members.Select(m => m with { LastHeartbeat = m.Id == leader.Id ? now : now.AddHours(-1) })];
        };
        await world.PassAsync(Nodes.Lease * 2);
        (beats, removals) = (0, 0);
        await world.PassAsync(leader.NodeTimeout * 10);
        Assert.InRange(removals, 29, 31);
        Assert.InRange(beats, 29, 31);
        Assert.Equal(0, byFollowers);
    }, limit: TimeSpan.FromMinutes(15));

    [Fact]
    public void A_failing_member_cleanup_does_not_stop_heartbeats() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        await nodes.Store.HeartbeatAsync(new Member(Nodes.Election, new CandidateId("dead", "x"), Role.Follower, 0, null, 0), default);
        var (leader, way) = await nodes.LeaderAsync("node-1");
        var beats = 0;
        way.OnHeartbeat = () => beats++;
        way.OnRemoveStale = () => throw new StoreUnavailableException("no permission to delete");
        await world.PassAsync(leader.NodeTimeout * 3);
        Assert.InRange(beats, 9, 9 * 5);
        way.OnRemoveStale = null;
        await world.UntilAsync(() => leader.Members.Count == 1, Nodes.Lease * 1.1, "the dead member is removed");
    });

    private static async Task AreAsync(Nodes nodes, List<Candidate> followers, Candidate leader)
    {
        await RolesAreAsync(nodes, followers, leader);
        Assert.All(await nodes.Store.ListAsync(Nodes.Election, default), m => Assert.Equal(leader.Leadership!.Token, m.Term));
    }

    private static async Task RolesAreAsync(Nodes nodes, List<Candidate> followers, Candidate leader)
    {
        var members = await nodes.Store.ListAsync(Nodes.Election, default);
        Assert.Equal(followers.Count, members.Count);
        Assert.All(members, m => Assert.Equal(followers.Single(f => f.Id == m.Id).Role, m.Role));
        Assert.Equal(Role.Leader, members.Single(m => m.Id == leader.Id).Role);
    }
}
