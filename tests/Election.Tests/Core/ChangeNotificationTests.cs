using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>Tests how a node notifies the application, through callbacks and the change stream.</summary>
public sealed class ChangeNotificationTests
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(2);

    [Fact]
    public void Callbacks_and_the_change_stream_report_the_same_events_in_the_same_order() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var called = new List<string>();
            var (first, _) = nodes.New("node-1", o =>
            {
                o.Callbacks.BecameLeader = held => called.Add("leads");
                o.Callbacks.LostLeadership = (held, reason) => called.Add($"lost {reason}");
                o.Callbacks.NewLeader = leader => called.Add($"new {leader.NodeId}");
            });
            var (second, _) = nodes.New("node-2");
            var streamed = new List<string>();
            var reading = ReadAsync(first, streamed);
            await first.UntilLeadingAsync();
            await second.StartAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            await first.ResignAsync();
            await world.UntilAsync(() => second.IsLeader, TimeSpan.FromSeconds(1), "the second node leads");
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            await first.StopAsync();
            await reading;
            Assert.Equal(["leads", "new node-1", "lost Resigned", "new node-2"], called);
            Assert.Equal(called, streamed.Where(s => s != "leaderless"));
        });

    [Fact]
    public void BecameFollower_fires_once_until_the_node_leads_or_the_election_has_no_leader() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var notifications = new List<string>();
            var (first, _) = await nodes.LeaderAsync("node-1", o =>
                o.Callbacks.BecameFollower = leader => notifications.Add($"1 follows {leader.NodeId}"));
            var (second, _) = nodes.New("node-2", o =>
                o.Callbacks.BecameFollower = leader => notifications.Add($"2 follows {leader.NodeId}"));
            var (third, gapless) = nodes.New("node-3", o =>
                o.Callbacks.BecameFollower = leader => notifications.Add($"3 follows {leader.NodeId}"));
            gapless.OnObserve = WithoutGaps;
            var (watcher, _) = nodes.New("watcher", o =>
            {
                o.Observer = true;
                o.Callbacks.BecameFollower = _ => notifications.Add("unexpected callback on an observer");
            });
            await second.StartAsync();
            await third.StartAsync();
            await watcher.StartAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(25));
            Assert.Equal(["2 follows node-1", "3 follows node-1"], notifications);
            await first.ResignAsync();
            await world.UntilAsync(() => second.IsLeader, TimeSpan.FromSeconds(1), "the second node leads");
            await world.DelayAsync(TimeSpan.FromSeconds(25));
            Assert.Equal(["2 follows node-1", "3 follows node-1", "1 follows node-2"], notifications);
            Assert.Equal("node-2", third.Leader?.NodeId);
            await second.StopAsync();
            await world.UntilAsync(() => first.IsLeader, TimeSpan.FromSeconds(1), "the first node leads");
            foreach (var node in new[] { watcher, third, first })
                await node.StopAsync();
            Assert.Equal(3, notifications.Count);

            static async IAsyncEnumerable<Sighting> WithoutGaps(IAsyncEnumerable<Sighting> sightings)
            {
                await foreach (var sighting in sightings)
                {
                    if (sighting.Leader is not null)
                        yield return sighting;
                }
            }
        });

    [Fact]
    public void A_leader_that_reappears_with_the_same_term_is_not_reported_as_a_new_leader() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, _) = await nodes.LeaderAsync("node-1");
            var called = new List<string>();
            var (isolated, interceptor) = nodes.New("node-2", o =>
            {
                o.Callbacks.NewLeader = seen => called.Add($"new {seen.NodeId}");
                o.Callbacks.BecameFollower = seen => called.Add($"follows {seen.NodeId}");
            });
            interceptor.OnObserve = WithGap;
            var streamed = new List<string>();
            var reading = ReadAsync(isolated, streamed);
            await isolated.StartAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(Role.Candidate, isolated.Role);
            await world.UntilAsync(
                () => isolated.Role == Role.Follower, Nodes.LeaseDuration, "the node observes the leader again");
            Assert.Equal(leader.Leadership!.Token, isolated.Snapshot().Term);
            Assert.Equal(1, isolated.Snapshot().Transitions);
            await world.DelayAsync(RetryPeriod);
            Assert.Contains(await nodes.Store.ListAsync(Nodes.Election, default), m =>
                m is { Id.NodeId: "node-2", Role: Role.Follower });
            await leader.StopAsync();
            await world.UntilAsync(() => isolated.IsLeader, TimeSpan.FromSeconds(1), "the node leads");
            Assert.Equal(2, isolated.Snapshot().Transitions);
            await isolated.StopAsync();
            await reading;
            Assert.Equal(["new node-1", "follows node-1", "follows node-1", "new node-2"], called);
            Assert.Equal(["new node-1", "leaderless", "again node-1"], streamed.Take(3));

            // Briefly reports no leader and then the same leader again, as a quorum peer does when it receives nothing
            // for a lease duration, or a store does after a process pause.
            async IAsyncEnumerable<Sighting> WithGap(IAsyncEnumerable<Sighting> sightings)
            {
                var leaderSightings = 0;
                await foreach (var sighting in sightings)
                {
                    yield return sighting;
                    if (sighting.Leader is null || leaderSightings++ > 0)
                        continue;
                    yield return new Sighting(null, 0);
                    await world.DelayAsync(TimeSpan.FromSeconds(3));
                    yield return sighting;
                }
            }
        });

    [Fact]
    public void A_slow_subscriber_can_read_how_many_election_changes_it_missed() => SimulatedWorld.Run(async world =>
    {
        var (single, _) = new Nodes(world).New("node-1");
        using var slow = single.Subscribe();
        await single.UntilLeadingAsync();
        for (var term = 0; term < 120; term++)
        {
            await single.ResignAsync();
            await world.UntilAsync(() => single.IsLeader, TimeSpan.FromSeconds(5), "the node leads again");
        }

        await single.StopAsync();
        var read = 0L;
        await foreach (var _ in slow.ReadAsync())
            read++;
        Assert.Equal(256, read);
        Assert.InRange(slow.Lost, 120, 1000);
    });

    [Fact]
    public void A_throwing_callback_affects_neither_the_election_nor_later_callbacks() =>
        SimulatedWorld.Run(async world =>
        {
            var lost = false;
            var (leader, _) = await new Nodes(world).LeaderAsync("node-1", o =>
            {
                o.Callbacks.BecameLeader = _ => throw new InvalidOperationException("a bug in application code");
                o.Callbacks.LostLeadership = (_, _) => lost = true;
            });
            await world.DelayAsync(TimeSpan.FromMinutes(1));
            Assert.True(leader.IsLeader);
            await leader.StopAsync();
            Assert.True(lost);
        });

    private static async Task ReadAsync(Candidate candidate, List<string> into)
    {
        await foreach (var change in candidate.ObserveAsync())
        {
            into.Add(change switch
            {
                ElectionChange.BecameLeader => "leads",
                ElectionChange.LostLeadership lost => $"lost {lost.Reason}",
                ElectionChange.NewLeader seen => $"new {seen.Leader.NodeId}",
                ElectionChange.LeaderAgain again => $"again {again.Leader.NodeId}",
                _ => "leaderless",
            });
        }
    }
}
