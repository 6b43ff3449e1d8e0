using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Stores.Quorum.Paper;

/// <summary>
/// Release notifications can be lost. A peer that misses one would wait for a lease that has already been released.
/// </summary>
public sealed class ReleaseNewsTests
{
    private static readonly TimeSpan LongLease = TimeSpan.FromSeconds(60);

    private readonly RaftGroup _group = new();

    // A heartbeat that is reordered after the release must not create a new promise.
    [Fact]
    public void A_heartbeat_that_arrives_after_the_release_of_its_term_promises_nothing()
    {
        var beat = new Append("a", "b", 1, 0, 0, [], 0, 1, RaftGroup.Lease, []);
        _group.Step(beat);
        _group.Step(new SeatReleased("a", "b", 1));
        Assert.Equal(0, _group.Answer<AppendAnswer>(beat).Round);
        Assert.True(_group.Answer<PreVoteAnswer>(new PreVoteRequest("c", "b", 2, 1, 0, 0)).Granted);
        _group.Step(new SeatReleased("a", "b", 1));
        Assert.Single(_group.Events<SeatVacated>("b"));
    }

    // If the notification is lost, the voters would wait for the released lease to expire, so the candidate repeats it.
    [Fact]
    public void A_release_that_was_not_heard_is_said_by_who_stands()
    {
        Elect("a", LongLease);
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Deliver(m => m is not SeatReleased);
        _group.Lose();
        var freeAt = _group.Now;
        _group.Stand("a", lease: LongLease);
        _group.Wake("a");
        _group.Deliver();
        Assert.True(_group["a"].Leads);
        Assert.True(_group.Now - freeAt < TimeSpan.FromMilliseconds(50), $"{_group.Now - freeAt}");
    }

    // A late response to another campaign raises b's term while it is bound. The release must still free it.
    [Fact]
    public void A_release_of_a_term_below_the_own_wakes_who_was_bound_to_it()
    {
        _group.Stand("b", lease: LongLease);
        _group.Step(new Append("a", "b", 1, 0, 0, [], 0, 1, LongLease, []));
        _group.Step(new PreVoteAnswer("c", "b", 9, 1, Granted: false));
        Assert.Equal(9, _group["b"].Term);
        Assert.True(_group["b"].WakeAt - _group.Now > LongLease);
        _group.Step(new SeatReleased("a", "b", 1));
        Assert.True(_group["b"].WakeAt - _group.Now < TimeSpan.FromMilliseconds(200), $"{_group["b"].WakeAt - _group.Now}");
        Assert.Equal(1, _group.Events<SeatVacated>("b").Single().Term);
    }

    // The TimeoutNow message to the only waiting peer is lost.
    [Fact]
    public void A_release_that_was_not_heard_is_said_again_until_somebody_leads()
    {
        ReleaseUnheard();
        Assert.Equal(RaftRole.Follower, _group["a"].Role);
        _group.RunWithin(300, () => _group["b"].Leads);
        Assert.Equal(TimeSpan.MaxValue, _group["a"].WakeAt);
    }

    // The releasing peer restarts before any other peer has received the release.
    [Fact]
    public void A_restarted_peer_knows_what_was_given_back_by_its_log()
    {
        Elect("a", LongLease);
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Lose();
        _group.Restart("a");
        _group.Stand("a", lease: LongLease);
        _group.RunWithin(100, () => _group["a"].Leads);
    }

    // Peer b is disconnected during the first resends. While it is bound by its promise, it sends no requests itself.
    [Fact]
    public void A_release_is_said_until_a_connection_is_back()
    {
        ReleaseUnheard();
        var backAt = _group.Now + TimeSpan.FromSeconds(5);
        _group.RunUntil(() => _group.Now >= backAt, "ac");
        _group.RunUntil(() => _group["b"].Leads);
        Assert.True(_group.Now - backAt < TimeSpan.FromMilliseconds(2_500), $"{_group.Now - backAt}");
    }

    [Fact]
    public void A_release_is_resent_only_for_a_limited_time_if_no_peer_campaigns()
    {
        Elect("a", LongLease);
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Deliver();
        var freeAt = _group.Now;
        var said = 0;
        for (; _group["a"].WakeAt < TimeSpan.MaxValue && said < 100; said++)
        {
            _group.Wake("a");
            _group.Deliver();
        }

        Assert.InRange(said, 10, 20);
        Assert.True(_group.Now - freeAt <= TimeSpan.FromSeconds(30), $"{_group.Now - freeAt}");
        Assert.Single(_group.Events<SeatVacated>("b"));
    }

    // Late messages from a deposed leader must not affect its successor's lease.
    [Fact]
    public void A_late_release_does_not_end_a_later_lease()
    {
        _group.Step(new Append("c", "b", 2, 0, 0, [], 0, 1, RaftGroup.Lease, []));
        _group.Step(new SeatReleased("a", "b", 1));
        _group.Step(new TimeoutNow("a", "b", 1));
        Assert.False(_group.Answer<VoteAnswer>(new VoteRequest("a", "b", 3, 9, 9, -1)).Granted);
        // Neither must a campaign that the previous leader initiated.
        Assert.False(_group.Answer<VoteAnswer>(new VoteRequest("a", "b", 2, 9, 9, 1)).Granted);
        Assert.Equal("c", _group["b"].Leader);
    }

    /// <summary>Makes peer a release the lease while b is waiting, and drops the notifications.</summary>
    private void ReleaseUnheard()
    {
        Elect("a", LongLease);
        _group.Stand("b", lease: LongLease);
        _group.Beat("a");
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Deliver(m => m is not (TimeoutNow or SeatReleased));
        _group.Lose();
    }

    private void Elect(string id, TimeSpan lease)
    {
        _group.Stand(id, lease: lease);
        _group.RunUntil(() => _group[id].Leads);
    }
}
