using System.Runtime.CompilerServices;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>Verifies that a node's snapshot is self-consistent, whatever the other members last reported.</summary>
public sealed class SnapshotTests
{
    [Fact]
    public void At_most_one_member_has_the_leader_role_and_it_is_the_reported_leader() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (dying, interceptor) = await nodes.LeaderAsync("node-1");
            var (follower, _) = nodes.New("node-2");
            var (watcher, _) = nodes.New("node-3", o => o.Observer = true);
            Candidate[] all = [dying, follower, watcher];
            await follower.StartAsync();
            await watcher.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            interceptor.Failure = new StoreUnavailableException("cut off: the node cannot report that it stepped down");
            var sawStaleLeader = false;
            for (var remaining = Nodes.LeaseDuration * 4;
                remaining > TimeSpan.Zero;
                remaining -= TimeSpan.FromMilliseconds(10))
            {
                foreach (var node in all)
                    AssertConsistent(node);
                sawStaleLeader |=
                    follower.IsLeader && follower.Members.Any(m => m.Id == dying.Id && m.Role == Role.Leader);
                await world.DelayAsync(TimeSpan.FromMilliseconds(10));
            }

            Assert.True(sawStaleLeader, "the follower must have led while the old leader was still listed as leader");
        });

    [Fact]
    public void A_lease_whose_grant_is_still_in_flight_shows_neither_a_leader_nor_a_term() =>
        SimulatedWorld.Run(async world =>
        {
            var (node, interceptor) = new Nodes(world).New("node-1");
            interceptor.OnAcquire = async acquire =>
            {
                var grant = await acquire();
                await world.DelayAsync(TimeSpan.FromMilliseconds(50));
                return grant;
            };
            await node.StartAsync();
            await world.DelayAsync(TimeSpan.FromMilliseconds(20));
            Assert.Equal(1, node.Snapshot().Transitions);
            AssertSeesNoLeader(node);
            Assert.Equal(0, node.Snapshot().Term);
            await world.UntilAsync(() => node.IsLeader, TimeSpan.FromSeconds(1), "the node leads");
            Assert.Equal(node.Leadership!.Token, node.Snapshot().Term);
        });

    [Fact]
    public void A_leader_whose_trust_window_ended_before_its_deadline_timer_fired_does_not_follow_itself() =>
        SimulatedWorld.Run(async world =>
        {
            var interceptor = new InterceptedStore(new Nodes(world).Store);
            var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = Nodes.LeaseDuration };
            var node = new Candidate(
                Nodes.Election,
                interceptor,
                options,
                null,
                new(world.Clock, new StalledDeadlineThreads(world.Threads), new Random(7)));
            var held = await node.UntilLeadingAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            interceptor.OnRenew = (_, _) => throw new StoreUnavailableException("no renewals");
            await world.UntilAsync(() => !held.IsTrusted, Nodes.LeaseDuration * 2, "trust ends");
            Assert.Null(held.EndedBecause);
            AssertSeesNoLeader(node);
            Assert.Equal(held.Token, node.Snapshot().Term);
            await node.StopAsync();
        });

    private static void AssertSeesNoLeader(Candidate node)
    {
        var snapshot = node.Snapshot();
        Assert.Equal((false, Role.Candidate, null), (snapshot.IsLeader, snapshot.Role, snapshot.Leader));
        Assert.Equal((Role.Candidate, null), (node.Role, node.Leader));
        Assert.DoesNotContain(snapshot.Members, m => m.Role == Role.Leader);
    }

    private static void AssertConsistent(Candidate node)
    {
        var snapshot = node.Snapshot();
        Assert.Equal(snapshot.IsLeader, snapshot.Role == Role.Leader);
        Assert.Equal(snapshot.IsLeader, snapshot.Leader?.NodeId == snapshot.Id.NodeId);
        Assert.All(snapshot.Members, m => Assert.Equal(m.Role == Role.Leader, m.Id.NodeId == snapshot.Leader?.NodeId));
        Assert.All(snapshot.Members.Where(m => m.Id == snapshot.Id), self =>
            Assert.Equal((snapshot.Role, snapshot.Term), (self.Role, self.Term)));
        Assert.All(snapshot.Members.Where(m => m.Role == Role.Leader), member =>
            Assert.Equal(snapshot.Leader!.Term, member.Term));
    }

    /// <summary>
    /// Never fires trust window deadlines, which holds a leader in the moment just before the deadline thread ends its
    /// term.
    /// </summary>
    private sealed class StalledDeadlineThreads(ElectionThreads threads) : ElectionThreads
    {
        public override void WatchDeadline(IDeadline deadline, TimeSpan checkInterval)
        {
            // Simulates a deadline thread that is late.
        }

        public override void Cancel(CancellationTokenSource source) => threads.Cancel(source);

        public override ConfiguredTaskAwaitable YieldAsync() => threads.YieldAsync();

        public override Task Start(Func<Task> work) => threads.Start(work);
    }
}
