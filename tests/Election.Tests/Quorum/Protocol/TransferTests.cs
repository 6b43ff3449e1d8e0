using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>Leadership transfer (Raft thesis, section 3.10) and its effect on leases.</summary>
public sealed class TransferTests
{
    private readonly RaftGroup _group = new();

    // Raft thesis 3.10: the transfer target is brought up to date, sent TimeoutNow, and elected despite the lease
    // (4.2.3).
    [Fact]
    public void A_leadership_transfer_elects_the_highest_priority_waiting_peer_immediately()
    {
        _group.Elect("a");
        _group.SubmitBid("b", 1);
        _group.SubmitBid("c", 7);
        Assert.True(_group.Heartbeat("a"));
        Assert.Equal(["c", "b"], _group["a"].WaitQueue.Select(s => s.Id));
        _group.Propose("a", "x");
        _group.Drop(m => m.To == "c");
        _group.Do("a", r => r.Transfer(_group.Now, r.Term));
        _group.Deliver();
        Assert.True(_group["c"].IsLeader);
        Assert.Equal("x", _group.Applied("c"));
        Assert.Equal(new LeadershipLost(1, StepDownReason.Released), _group.Events<LeadershipLost>("a").Single());
    }

    [Fact]
    public void A_releasing_leader_cannot_renew_write_or_release_again()
    {
        var term = _group.Elect("a");
        _group.SubmitBid("b");
        _group.Heartbeat("a");
        var inFlight = _group.Do("a", r => r.SendHeartbeat(_group.Now, term, RaftGroup.LeaseDuration));
        Assert.True(_group.Do("a", r => r.Transfer(_group.Now, term)));
        Assert.False(_group.Do("a", r => r.Transfer(_group.Now, term)));
        Assert.Equal(0, _group.Do("a", r => r.SendHeartbeat(_group.Now, term, RaftGroup.LeaseDuration)));
        Assert.Equal(Refusal.NotLeader, _group["a"].Propose(_group.Now, term, []).Refused);
        _group.Deliver();
        Assert.DoesNotContain(_group.Events<RoundConfirmed>("a"), e => e.Round == inFlight);
        Assert.True(_group["b"].IsLeader);
        // Releasing the old term must not affect the new leader's term.
        Assert.False(_group.Do("b", r => r.Transfer(_group.Now, term)));
        Assert.True(_group["b"].IsLeader);
    }

    [Fact]
    public void A_released_lease_is_free_immediately_if_no_peer_is_waiting()
    {
        var term = _group.Elect("a");
        _group.Do("a", r => r.Transfer(_group.Now, term));
        _group.Deliver();
        Assert.Equal(term, _group.Events<LeaseVacated>("b").Single().Term);
        var freeAt = _group.Now;
        _group.Elect("c");
        Assert.True(_group.Now - freeAt < TimeSpan.FromMilliseconds(250));
    }

    // The transfer target has failed, so the next peer campaigns in its turn, without waiting for the lease to expire.
    [Fact]
    public void If_the_transfer_target_has_failed_the_next_peer_campaigns_before_the_lease_expires()
    {
        var group = new RaftGroup("abcd");
        var term = group.Elect("a");
        group.SubmitBid("b", 5);
        group.SubmitBid("c");
        group.Heartbeat("a");
        group.Do("a", r => r.Transfer(group.Now, term));
        group.Deliver(m => m is not TimeoutNow && m is not VoteRequest { ReleasedTerm: >= 0 });
        group.Drop(m => m is TimeoutNow);
        group.RunWithin(400, () => group["c"].IsLeader, "acd");
    }

    // The highest-priority peer does not respond, so after the campaign timeout the highest-priority peer with an
    // up-to-date log is chosen.
    [Fact]
    public void A_transfer_target_whose_log_cannot_be_brought_up_to_date_is_skipped()
    {
        var term = _group.Elect("a");
        _group.SubmitBid("b", 5);
        _group.SubmitBid("c");
        _group.Heartbeat("a");
        _group.Do("a", r => r.Transfer(_group.Now, term));
        _group.DeliverAmong("ac");
        Assert.Equal(RaftRole.Leader, _group["a"].Role);
        _group.Drop();
        _group.Advance(260);
        _group.Do("a", r => r.Tick(_group.Now));
        _group.DeliverAmong("ac");
        Assert.True(_group["c"].IsLeader);
    }

    // The leader of term 1 sent TimeoutNow to peer b. Meanwhile peer c was elected in term 2; b is unaware of that and
    // skips to term 9.
    [Fact]
    public void A_campaign_that_skips_terms_does_not_release_the_leases_of_those_terms()
    {
        _group.Step(new AppendEntries("a", "b", 1, 0, 0, [], 0, 1, RaftGroup.LeaseDuration, []));
        _group.Step(new AppendEntries("c", "a", 2, 0, 0, [], 0, 1, RaftGroup.LeaseDuration, []));
        _group.Do("b", r => r.SubmitBid(_group.Now, RaftGroup.Bid("b") with { MinTerm = 9 }));
        _group.Step(new TimeoutNow("a", "b", 1));
        Assert.Equal(9, _group["b"].Term);
        _group.Deliver(m => m is VoteRequest or VoteResponse && m.From != "c" && m.To != "c");
        Assert.Equal(RaftRole.Candidate, _group["b"].Role);
        Assert.Equal("c", _group["a"].Leader);
    }

    [Fact]
    public void A_peer_without_a_candidacy_ignores_TimeoutNow()
    {
        _group.Step(new TimeoutNow("a", "b", 1));
        Assert.Equal((RaftRole.Follower, 1L), (_group["b"].Role, _group["b"].Term));
    }

    // The Raft term is the fencing token, so another candidacy at the same peer needs a new term.
    [Fact]
    public void The_next_candidacy_of_the_same_peer_gets_a_new_term()
    {
        var term = _group.Elect("a");
        _group.Do("a", r => r.SubmitBid(_group.Now, RaftGroup.Bid("second")));
        _group.Do("a", r => r.Transfer(_group.Now, term));
        _group.Deliver();
        Assert.Equal(term + 1, _group.Events<Elected>("a").Last().Term);
        Assert.Equal(RaftGroup.Bytes("second"), _group.Events<Elected>("a").Last().Holder);
    }
}
