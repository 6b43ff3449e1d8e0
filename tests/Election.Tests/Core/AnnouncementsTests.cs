using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>Tests the leader's in-process announcements, and that no listener can block them.</summary>
public sealed class AnnouncementsTests
{
    private static readonly Leader SampleLeader = new("node-1", "a", null, 7, default);

    [Fact]
    public void A_leader_announces_itself_and_sends_heartbeats_that_its_followers_acknowledge() =>
        SimulatedWorld.Run(async world =>
        {
            var (nodes, announcements) = (new Nodes(world), new Announcements(Nodes.Election));
            using var listener = announcements.Listen();
            var received = new List<Announcement>();
            var listening = CollectAsync(listener, received);
            var (leader, _) = await nodes.LeaderAsync("node-1", o => o.Announcements = announcements);
            var followers = new List<Candidate>();
            for (var number = 2; number <= 5; number++)
                followers.Add(
                    (await nodes.StartAsync($"node-{number}", o => o.Announcements = announcements)).Candidate);
            await world.DelayAsync(Nodes.RenewPeriod * 3 + TimeSpan.FromSeconds(0.1));

            Assert.Equal(["Leads", "Heartbeat", "Heartbeat", "Heartbeat"], received.Select(a => a.GetType().Name));
            Assert.All(
                received,
                a =>
                    Assert.Equal(
                        (Nodes.Election, "node-1", leader.Leadership!.Token),
                        (a.Election, a.Leader.NodeId, a.Leader.Term)));
            Assert.Equal([1, 2, 3], received.OfType<Announcement.Heartbeat>().Select(h => h.Number));
            // The notified listeners include this test and the leader itself; only the followers acknowledge.
            Assert.All(received.OfType<Announcement.Heartbeat>(), h =>
                Assert.Equal((4, 6), (h.Acknowledged, h.Notified)));
            Assert.Same(received[^1], announcements.LastHeartbeat);
            Assert.Equal(6, announcements.Listeners);

            await leader.StopAsync();
            Assert.Equal(5, announcements.Listeners);
            await world.UntilAsync(
                () => followers.Exists(f => f.IsLeader), TimeSpan.FromSeconds(1), "another node takes over");
            await world.DelayAsync(Nodes.RenewPeriod + TimeSpan.FromSeconds(0.1));
            Assert.Equal("Leads", received[4].GetType().Name);
            Assert.Equal((3, 1), (announcements.LastHeartbeat!.Acknowledged, announcements.LastHeartbeat.Number));
            foreach (var follower in followers.OrderBy(f => f.IsLeader))
                await follower.StopAsync();
            Assert.Null(announcements.Leader);
            listener.Dispose();
            await listening;
        });

    [Fact]
    public void Followers_become_candidates_when_heartbeats_stop_before_the_lease_expires() =>
        SimulatedWorld.Run(async world =>
        {
            var (nodes, announcements) = (new Nodes(world), new Announcements(Nodes.Election));
            var (leader, interceptor) = await nodes.LeaderAsync("node-1", o => o.Announcements = announcements);
            var (follower, _) = await nodes.StartAsync("node-2", o => o.Announcements = announcements);
            await world.DelayAsync(Nodes.RenewPeriod * 3 + TimeSpan.FromSeconds(0.1));
            Assert.Equal(Role.Follower, follower.Role);
            var last = world.Clock.Now;
            interceptor.OnRenew = (_, _) => throw new StoreUnavailableException("the leader is cut off");
            interceptor.OnAcquire = _ => throw new StoreUnavailableException("the leader is cut off");
            interceptor.OnRelease = () => throw new StoreUnavailableException("the leader is cut off");
            await world.UntilAsync(
                () => follower.Role == Role.Candidate, Nodes.LeaseDuration, "the follower becomes a candidate");
            Assert.False(follower.IsLeader);
            Assert.False(leader.IsLeader, "the leader must step down before a follower becomes a candidate");
            await world.UntilAsync(() => follower.IsLeader, Nodes.LeaseDuration, "the follower leads");
            Assert.InRange(
                world.Clock.Now - last, Nodes.TrustWindow.Ticks, Nodes.LeaseDuration.Ticks + TimeSpan.TicksPerSecond);
        });

    [Fact]
    public void A_follower_expects_no_heartbeats_from_a_leader_in_another_process() => SimulatedWorld.Run(async world =>
    {
        var (nodes, announcements) = (new Nodes(world), new Announcements(Nodes.Election));
        await nodes.LeaderAsync("node-1");
        var (follower, _) = await nodes.StartAsync("node-2", o => o.Announcements = announcements);
        await world.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(Role.Follower, follower.Role);
    });

    [Fact]
    public async Task A_late_announcement_listener_receives_the_current_leader_but_not_an_ended_term()
    {
        var announcements = new Announcements("jobs");
        announcements.PublishLeader(SampleLeader);
        using var late = announcements.Listen();
        Assert.Equal(7, (await FirstAsync(late)).Leader.Term);
        announcements.EndTerm(7);
        using var later = announcements.Listen();
        announcements.PublishLeader(SampleLeader with { Term = 8 });
        Assert.Equal(8, (await FirstAsync(later)).Leader.Term);
    }

    [Fact]
    public async Task Only_a_slow_listener_drops_its_oldest_announcements_and_the_drops_are_counted()
    {
        var election = $"loss-{Guid.NewGuid():N}";
        var counted = 0L;
        using var meters = Metrics.Listen((name, value, tags) =>
        {
            if (name == "election.fanout.dropped" && tags["election.name"] is string named && named == election)
                Interlocked.Add(ref counted, (long)value);
        });
        var announcements = new Announcements(election, capacity: 3);
        using var slow = announcements.Listen();
        using var fast = announcements.Listen();
        await using var reading = fast.ReadAsync().GetAsyncEnumerator();
        announcements.PublishLeader(SampleLeader);
        Assert.True(await reading.MoveNextAsync());
        for (var number = 1; number <= 10; number++)
        {
            announcements.PublishHeartbeat(SampleLeader);
            Assert.True(await reading.MoveNextAsync());
            Assert.Equal(number, Assert.IsType<Announcement.Heartbeat>(reading.Current).Number);
        }

        Assert.Equal((8, 0, 8), (slow.Lost, fast.Lost, counted));
        slow.Dispose();
        var retained = new List<Announcement>();
        await CollectAsync(slow, retained);
        Assert.Equal([8, 9, 10], retained.Cast<Announcement.Heartbeat>().Select(h => h.Number));
    }

    [Fact]
    public async Task Ten_thousand_idle_listeners_block_neither_the_leader_nor_other_listeners()
    {
        const int ListenerCount = 10_000;
        const int Beats = 20;
        var announcements = new Announcements("jobs", capacity: 4);
        var idleListeners = Enumerable.Range(0, ListenerCount).Select(_ => announcements.Listen()).ToList();
        using var reader = announcements.Listen();
        for (var beat = 0; beat < Beats; beat++)
            announcements.PublishHeartbeat(SampleLeader);
        Assert.Equal(ListenerCount + 1, announcements.LastHeartbeat!.Notified);
        Assert.All(idleListeners, s => Assert.Equal(Beats - 4, s.Lost));
        Assert.Equal(Beats - 3, Assert.IsType<Announcement.Heartbeat>(await FirstAsync(reader)).Number);
        idleListeners.ForEach(s => s.Dispose());
        Assert.Equal(1, announcements.Listeners);
    }

    [Fact]
    public async Task Listeners_can_join_and_leave_while_announcements_are_published()
    {
        var announcements = new Announcements("jobs", capacity: 8);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var received = 0L;
        var listening = Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            for (var round = 0; round < 200; round++)
            {
                using var listener = announcements.Listen();
                await foreach (var announcement in listener.ReadAsync(timeout.Token))
                {
                    if (announcement is Announcement.Heartbeat heartbeat)
                        listener.Acknowledge(heartbeat);
                    Interlocked.Increment(ref received);
                    break;
                }
            }
        })).ToList();
        var all = Task.WhenAll(listening);
        for (var term = 1; !all.IsCompleted; term++)
        {
            announcements.PublishLeader(SampleLeader with { Term = term });
            announcements.PublishHeartbeat(SampleLeader with { Term = term });
            await Task.Yield();
        }

        await all;
        Assert.Equal(1600, received);
        Assert.Equal(0, announcements.Listeners);
    }

    [Fact]
    public void A_heartbeat_counts_one_acknowledgment_per_listener()
    {
        var announcements = new Announcements("jobs");
        using var one = announcements.Listen();
        using var other = announcements.Listen();
        announcements.PublishHeartbeat(SampleLeader);
        var heartbeat = announcements.LastHeartbeat!;
        one.Acknowledge(heartbeat);
        one.Acknowledge(heartbeat);
        other.Acknowledge(heartbeat);
        Assert.Equal(2, heartbeat.Acknowledged);
    }

    [Fact]
    public void Announcements_of_another_election_or_with_zero_capacity_are_rejected() => SimulatedWorld.Run(world =>
    {
        var exception = Assert.Throws<ArgumentException>(() =>
            new Nodes(world).New("node-1", o => o.Announcements = new Announcements("other")));
        Assert.Contains("'other'", exception.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentOutOfRangeException>(() => new Announcements("jobs", capacity: 0));
        return Task.CompletedTask;
    });

    private static async Task<Announcement> FirstAsync(Listener listener)
    {
        await using var reading = listener.ReadAsync().GetAsyncEnumerator();
        Assert.True(await reading.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        return reading.Current;
    }

    private static async Task CollectAsync(Listener listener, List<Announcement> into)
    {
        await foreach (var announcement in listener.ReadAsync())
            into.Add(announcement);
    }
}
