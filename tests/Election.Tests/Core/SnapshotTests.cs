using System.Runtime.CompilerServices;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>Verifies that a node's snapshot is self-consistent, whatever the other members last reported.</summary>
public sealed class SnapshotTests
{
    [Fact]
    public void At_most_one_member_has_the_leader_role_and_it_is_the_reported_leader() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (dying, way) = await nodes.LeaderAsync("node-1");
        var (follower, _) = nodes.New("node-2");
        var (watcher, _) = nodes.New("node-3", o => o.Observer = true);
        Candidate[] all = [dying, follower, watcher];
        await follower.StartAsync();
        await watcher.StartAsync();
        await world.PassAsync(Nodes.Lease * 2);
        way.Away = new StoreUnavailableException("cut off: the node cannot report that it stepped down");
        var led = false;
        for (var left = Nodes.Lease * 4; left > TimeSpan.Zero; left -= TimeSpan.FromMilliseconds(10))
        {
            foreach (var node in all)
                FitsTogether(node);
            led |= follower.IsLeader && follower.Members.Any(m => m.Id == dying.Id && m.Role == Role.Leader);
            await world.PassAsync(TimeSpan.FromMilliseconds(10));
        }

        Assert.True(led, "the follower must have led while the old leader was still listed as leader");
    });

    [Fact]
    public void A_lease_whose_grant_is_still_in_flight_shows_neither_a_leader_nor_a_term() => SimulatedWorld.Run(async world =>
    {
        var (node, way) = new Nodes(world).New("node-1");
        way.OnAcquire = async acquire =>
        {
            var grant = await acquire();
            await world.PassAsync(TimeSpan.FromMilliseconds(50));
            return grant;
        };
        await node.StartAsync();
        await world.PassAsync(TimeSpan.FromMilliseconds(20));
        Assert.Equal(1, node.Snapshot().Transitions);
        IsNobodysFollower(node);
        Assert.Equal(0, node.Snapshot().Term);
        await world.UntilAsync(() => node.IsLeader, TimeSpan.FromSeconds(1), "the node leads");
        Assert.Equal(node.Leadership!.Token, node.Snapshot().Term);
    });

    [Fact]
    public void A_leader_whose_trust_ended_before_the_deadline_fired_does_not_follow_itself() => SimulatedWorld.Run(async world =>
    {
        var way = new InterceptedStore(new Nodes(world).Store);
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = Nodes.Lease };
        var node = new Candidate(Nodes.Election, way, options, null, world.Clock, new NobodyWatches(world.Threads), new Random(7));
        var held = await node.UntilLeadingAsync();
        await world.PassAsync(TimeSpan.FromSeconds(1));
        way.OnRenew = (_, _) => throw new StoreUnavailableException("no renewals");
        await world.UntilAsync(() => !held.IsTrusted, Nodes.Lease * 2, "trust ends");
        Assert.Null(held.EndedBecause);
        IsNobodysFollower(node);
        Assert.Equal(held.Token, node.Snapshot().Term);
        await node.StopAsync();
    });

    private static void IsNobodysFollower(Candidate node)
    {
        var seen = node.Snapshot();
        Assert.Equal((false, Role.Candidate, null), (seen.IsLeader, seen.Role, seen.Leader));
        Assert.Equal((Role.Candidate, null), (node.Role, node.Leader));
        Assert.DoesNotContain(seen.Members, m => m.Role == Role.Leader);
    }

    private static void FitsTogether(Candidate node)
    {
        var seen = node.Snapshot();
        Assert.Equal(seen.IsLeader, seen.Role == Role.Leader);
        Assert.Equal(seen.IsLeader, seen.Leader?.NodeId == seen.Id.NodeId);
        Assert.All(seen.Members, m => Assert.Equal(m.Role == Role.Leader, m.Id.NodeId == seen.Leader?.NodeId));
        Assert.All(seen.Members.Where(m => m.Id == seen.Id), own => Assert.Equal((seen.Role, seen.Term), (own.Role, own.Term)));
        Assert.All(seen.Members.Where(m => m.Role == Role.Leader), one => Assert.Equal(seen.Leader!.Term, one.Term));
    }

    /// <summary>Never fires deadlines, which holds a node in the moment just before the deadline thread runs.</summary>
    private sealed class NobodyWatches(ElectionThreads threads) : ElectionThreads
    {
        public override void WatchDeadline(IDeadline deadline, TimeSpan slice)
        {
            // Simulates a deadline thread that is late.
        }

        public override void Cancel(CancellationTokenSource source) => threads.Cancel(source);

        public override ConfiguredTaskAwaitable OffTheCallerAsync() => threads.OffTheCallerAsync();

        public override Task Start(Func<Task> work) => threads.Start(work);
    }
}
