using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>Tests what a node observes about other nodes and the store, and how it notifies the application.</summary>
public sealed class ObservingTests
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
    public void While_the_store_is_unavailable_a_node_does_not_lead_reports_the_error_and_recovers() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = new Nodes(world).New("node-1");
            interceptor.Failure =
                new StoreUnavailableException("redis 127.0.0.1:6379 refused the connection; start it.");
            await candidate.StartAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(30));
            Assert.False(candidate.IsLeader);
            Assert.Equal(interceptor.Failure.Message, candidate.StoreError);
            Assert.InRange(candidate.StoreOutage, TimeSpan.FromSeconds(29), TimeSpan.FromSeconds(31));
            interceptor.Failure = null;
            await world.UntilAsync(() => candidate.IsLeader, Nodes.LeaseDuration * 2, "the node leads");
            Assert.Null(candidate.StoreError);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_only_store_counts_as_unavailable_until_it_accepts_heartbeats_again(bool usesCachedMembers) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            await nodes.LeaderAsync("node-1");
            var (candidate, interceptor) = nodes.New("node-2");
            interceptor.HeartbeatResult = _ => throw new StoreUnavailableException("redis is a replica.");
            await candidate.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration * 3);
            Assert.Equal("node-1", candidate.Leader?.NodeId);
            Assert.InRange(candidate.StoreOutage, Nodes.LeaseDuration * 2, Nodes.LeaseDuration * 3);
            interceptor.HeartbeatResult = usesCachedMembers ? _ => new CachedMembers([]) : null;
            await world.UntilAsync(
                () => candidate.StoreError is null, Nodes.LeaseDuration, "the store is available again");
        });

    [Fact]
    public void A_cached_member_list_does_not_count_as_a_response_from_the_server() => SimulatedWorld.Run(async world =>
    {
        var (candidate, interceptor) = await StartFollowerWithoutWatchAsync(world);
        var roundTrip = candidate.Snapshot().StoreRoundTrip;
        Assert.NotNull(roundTrip);
        interceptor.HeartbeatResult = _ => new CachedMembers(candidate.Members);
        await world.DelayAsync(Nodes.LeaseDuration * 3);
        Assert.InRange(candidate.StoreOutage, Nodes.LeaseDuration * 3, Nodes.LeaseDuration * 4);
        Assert.Equal(2, candidate.Members.Count);
        Assert.Equal(roundTrip, candidate.Snapshot().StoreRoundTrip);
        interceptor.HeartbeatResult = null;
        await world.DelayAsync(Nodes.LeaseDuration * 1.5);
        Assert.Equal(TimeSpan.Zero, candidate.StoreOutage);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_outage_of_an_idle_follower_starts_at_its_first_failure_unless_that_is_a_timeout(bool isTimeout) =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = await StartFollowerWithoutWatchAsync(world);
            Exception cause = isTimeout ? new TimeoutException() : new IOException();
            interceptor.HeartbeatResult = _ => throw new StoreUnavailableException("Down.", cause);

            await world.UntilAsync(() => candidate.StoreError == "Down.", Nodes.LeaseDuration * 2, "a request fails");

            Assert.NotEqual(TimeSpan.Zero, candidate.StoreOutage);
            Assert.Equal(isTimeout, candidate.StoreOutage > Nodes.LeaseDuration / 2);
            await world.DelayAsync(Nodes.LeaseDuration);
            Assert.True(candidate.StoreOutage >= Nodes.LeaseDuration);
        });

    [Fact]
    public void An_unresponsive_store_is_detected_before_a_request_with_a_lease_long_timeout_fails() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = await StartFollowerWithoutWatchAsync(world);
            Assert.Equal(TimeSpan.Zero, candidate.StoreOutage);
            interceptor.HeartbeatsHang = true;
            await world.DelayAsync(Nodes.LeaseDuration * 1.5);
            Assert.True(candidate.StoreOutage >= Nodes.LeaseDuration, $"{candidate.StoreOutage}");
            Assert.NotNull(candidate.StoreError);
            interceptor.HeartbeatsHang = false;
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            Assert.Equal(TimeSpan.Zero, candidate.StoreOutage);
            await candidate.StopAsync();
            Assert.Equal(TimeSpan.Zero, candidate.StoreOutage);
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

    /// <summary>
    /// Starts a follower whose only responses from the store are those to its heartbeats, and runs it for three lease
    /// durations.
    /// </summary>
    private static async Task<(Candidate Candidate, InterceptedStore Interceptor)> StartFollowerWithoutWatchAsync(
        SimulatedWorld world)
    {
        var nodes = new Nodes(world);
        await nodes.LeaderAsync("node-1");
        var (candidate, interceptor) = nodes.New("node-2");
        interceptor.OnObserve = _ => NeverYieldAsync();
        await candidate.StartAsync();
        await world.DelayAsync(Nodes.LeaseDuration * 3);
        return (candidate, interceptor);
    }

    /// <summary>Simulates a watch that never yields an event.</summary>
    private static async IAsyncEnumerable<Sighting> NeverYieldAsync()
    {
        await new TaskCompletionSource().Task;
        yield break;
    }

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
