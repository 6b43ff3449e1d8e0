using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>
/// Notifications of a lease release can be lost. A peer that misses one would wait for a lease that has already been
/// released.
/// </summary>
public sealed class ReleaseNotificationTests
{
    private static readonly TimeSpan LongLease = TimeSpan.FromSeconds(60);

    private readonly RaftGroup _group = new();

    // A heartbeat that arrives after the lease release must not make the voter promise again to withhold its vote.
    [Fact]
    public void A_heartbeat_that_arrives_after_its_term_was_released_does_not_keep_a_peer_from_voting()
    {
        var heartbeat = new AppendEntries("a", "b", 1, 0, 0, [], 0, 1, RaftGroup.LeaseDuration, []);
        _group.Step(heartbeat);
        _group.Step(new LeaseReleased("a", "b", 1));
        Assert.Equal(0, _group.GetResponse<AppendEntriesResponse>(heartbeat).Round);
        Assert.True(_group.GetResponse<PreVoteResponse>(new PreVoteRequest("c", "b", 2, 1, 0, 0)).Granted);
        _group.Step(new LeaseReleased("a", "b", 1));
        Assert.Single(_group.Events<LeaseVacated>("b"));
    }

    // If the release notification is lost, the voters would wait for the released lease to expire, so the candidate
    // repeats the notification.
    [Fact]
    public void A_candidate_repeats_a_lost_release_notification()
    {
        Elect("a", LongLease);
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Deliver(m => m is not LeaseReleased);
        _group.Drop();
        var freeAt = _group.Now;
        _group.SubmitBid("a", leaseDuration: LongLease);
        _group.TickWhenDue("a");
        _group.Deliver();
        Assert.True(_group["a"].IsLeader);
        Assert.True(_group.Now - freeAt < TimeSpan.FromMilliseconds(50), $"{_group.Now - freeAt}");
    }

    // A late response to another campaign raises peer b's term while b still honors the old leader's lease. The release
    // of that lease must still let b campaign.
    [Fact]
    public void The_release_of_an_older_term_lets_a_peer_that_still_honors_its_lease_campaign()
    {
        _group.SubmitBid("b", leaseDuration: LongLease);
        _group.Step(new AppendEntries("a", "b", 1, 0, 0, [], 0, 1, LongLease, []));
        _group.Step(new PreVoteResponse("c", "b", 9, 1, Granted: false));
        Assert.Equal(9, _group["b"].Term);
        Assert.True(_group["b"].WakeAt - _group.Now > LongLease);
        _group.Step(new LeaseReleased("a", "b", 1));
        Assert.True(
            _group["b"].WakeAt - _group.Now < TimeSpan.FromMilliseconds(200), $"{_group["b"].WakeAt - _group.Now}");
        Assert.Equal(1, _group.Events<LeaseVacated>("b").Single().Term);
    }

    // The TimeoutNow message to the only waiting peer is lost.
    [Fact]
    public void A_lost_release_notification_is_resent_until_there_is_a_leader()
    {
        ReleaseAndDropNotifications();
        Assert.Equal(RaftRole.Follower, _group["a"].Role);
        _group.RunWithin(300, () => _group["b"].IsLeader);
        Assert.Equal(TimeSpan.MaxValue, _group["a"].WakeAt);
    }

    // The peer that releases the lease restarts before any other peer has received the release.
    [Fact]
    public void A_restarted_peer_learns_from_its_log_that_it_had_released_the_lease()
    {
        Elect("a", LongLease);
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Drop();
        _group.Restart("a");
        _group.SubmitBid("a", leaseDuration: LongLease);
        _group.RunWithin(100, () => _group["a"].IsLeader);
    }

    // Peer b is disconnected during the first resends of the release. While it still honors the released lease, it
    // sends no requests itself.
    [Fact]
    public void A_release_notification_is_resent_until_a_disconnected_peer_reconnects()
    {
        ReleaseAndDropNotifications();
        var backAt = _group.Now + TimeSpan.FromSeconds(5);
        _group.RunUntil(() => _group.Now >= backAt, "ac");
        _group.RunUntil(() => _group["b"].IsLeader);
        Assert.True(_group.Now - backAt < TimeSpan.FromMilliseconds(2_500), $"{_group.Now - backAt}");
    }

    [Fact]
    public void A_release_notification_is_resent_only_for_a_limited_time_if_no_peer_campaigns()
    {
        Elect("a", LongLease);
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Deliver();
        var freeAt = _group.Now;
        var resends = 0;
        for (; _group["a"].WakeAt < TimeSpan.MaxValue && resends < 100; resends++)
        {
            _group.TickWhenDue("a");
            _group.Deliver();
        }

        Assert.InRange(resends, 10, 20);
        Assert.True(_group.Now - freeAt <= TimeSpan.FromSeconds(30), $"{_group.Now - freeAt}");
        Assert.Single(_group.Events<LeaseVacated>("b"));
    }

    // Late messages from a deposed leader must not affect its successor's lease.
    [Fact]
    public void A_late_release_does_not_end_a_later_lease()
    {
        _group.Step(new AppendEntries("c", "b", 2, 0, 0, [], 0, 1, RaftGroup.LeaseDuration, []));
        _group.Step(new LeaseReleased("a", "b", 1));
        _group.Step(new TimeoutNow("a", "b", 1));
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("a", "b", 3, 9, 9, -1)).Granted);
        // A campaign that the previous leader initiated must not end its successor's lease either.
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("a", "b", 2, 9, 9, 1)).Granted);
        Assert.Equal("c", _group["b"].Leader);
    }

    /// <summary>Makes peer a release the lease while b is waiting, and drops the notifications.</summary>
    private void ReleaseAndDropNotifications()
    {
        Elect("a", LongLease);
        _group.SubmitBid("b", leaseDuration: LongLease);
        _group.Heartbeat("a");
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Deliver(m => m is not (TimeoutNow or LeaseReleased));
        _group.Drop();
    }

    private void Elect(string id, TimeSpan leaseDuration)
    {
        _group.SubmitBid(id, leaseDuration: leaseDuration);
        _group.RunUntil(() => _group[id].IsLeader);
    }
}
