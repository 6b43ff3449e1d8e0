using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>
/// Leases and reads (Raft thesis, sections 4.2.3, 6.4 and 6.4.1), including the rules for a restarted voter.
/// </summary>
public sealed class LeaseTests
{
    private readonly RaftGroup _group = new();

    // Raft thesis 4.2.3 and 6.4.1: during the leader's lease a voter neither grants a vote nor changes its term.
    [Fact]
    public void A_voter_grants_no_vote_during_the_leaders_lease()
    {
        var term = _group.Elect("a");
        _group.Advance(990);
        Assert.False(_group.GetResponse<PreVoteResponse>(new PreVoteRequest("c", "b", term + 1, 1, 9, term)).Granted);
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", term + 1, 9, term, -1)).Granted);
        Assert.Equal(term, _group["b"].Term);
        _group.Advance(20);
        Assert.True(_group.GetResponse<PreVoteResponse>(new PreVoteRequest("c", "b", term + 1, 2, 9, term)).Granted);
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", term + 1, 9, term, -1)).Granted);
    }

    // The lease duration sent by the leader applies, regardless of the voter's own settings.
    [Fact]
    public void A_shorter_lease_in_the_same_term_does_not_shorten_a_voters_promise_not_to_vote()
    {
        SendHeartbeat(1, TimeSpan.FromSeconds(3), 2);
        SendHeartbeat(1, TimeSpan.FromSeconds(1), 3);
        _group.Advance(2_990);
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
        _group.Advance(20);
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
    }

    // The leader of a later term waited for all earlier leases to expire, so a voter can drop an earlier, longer
    // promise not to vote.
    [Fact]
    public void The_lease_of_a_later_term_replaces_a_longer_earlier_lease()
    {
        SendHeartbeat(1, TimeSpan.FromSeconds(30), 1);
        SendHeartbeat(2, TimeSpan.FromSeconds(1), 1);
        Assert.Equal(TimeSpan.FromSeconds(1), _group.Disk("b").HardState!.Promised);
        _group.Advance(1_010);
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", 3, 0, 0, -1)).Granted);
    }

    // A voter persists its promise not to vote before sending it, and after a restart waits for the longest lease it
    // promised.
    [Fact]
    public void A_restarted_voter_grants_no_vote_for_a_full_lease_duration()
    {
        SendHeartbeat(1, TimeSpan.FromSeconds(1), 1);
        _group.Advance(900);
        _group.Restart("b");
        _group.SubmitBid("b");
        _group.Advance(990);
        Assert.True(_group["b"].WakeAt > _group.Now);
        Assert.False(_group.GetResponse<PreVoteResponse>(new PreVoteRequest("c", "b", 2, 1, 0, 0)).Granted);
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
        _group.Advance(20);
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
    }

    // The voter's promise not to vote, made before its restart, is longer than the first lease after the restart, and
    // must still be honored.
    [Fact]
    public void A_heartbeat_after_a_voter_restarts_does_not_shorten_its_promise_not_to_vote()
    {
        SendHeartbeat(1, TimeSpan.FromSeconds(3), 1);
        _group.Restart("b");
        SendHeartbeat(1, TimeSpan.FromSeconds(1), 2);
        Assert.Equal(TimeSpan.FromSeconds(3), _group.Disk("b").HardState!.Promised);
        _group.Advance(2_990);
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
    }

    [Fact]
    public void A_new_peer_campaigns_and_votes_without_waiting_for_a_lease_to_expire()
    {
        _group.SubmitBid("a");
        Assert.True(_group["a"].WakeAt - _group.Now < TimeSpan.FromMilliseconds(50));
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", 1, 0, 0, -1)).Granted);
    }

    // Raft thesis 6.4.1: the lease starts when the confirmed heartbeat round was sent, so each response counts only for
    // its own round.
    [Fact]
    public void A_heartbeat_round_is_confirmed_only_by_responses_to_that_round()
    {
        var group = new RaftGroup("abcde");
        var term = group.Elect("a");
        var sentAt = group.Now;
        var first = group.Do("a", r => r.SendHeartbeat(group.Now, term, RaftGroup.LeaseDuration));
        group.Drop();
        group.Advance(300);
        var second = group.Do("a", r => r.SendHeartbeat(group.Now, term, RaftGroup.LeaseDuration));
        group.Drop();
        group.Step(Confirmation("b", first));
        group.Step(Confirmation("c", second));
        group.Step(Confirmation("b", first));
        Assert.DoesNotContain(group.Events<RoundConfirmed>("a"), e => e.Round >= first);
        group.Step(Confirmation("d", first));
        Assert.Equal(
            new RoundConfirmed(term, first, sentAt, RaftGroup.LeaseDuration), group.Events<RoundConfirmed>("a").Last());
        group.Step(Confirmation("e", second));
        Assert.Equal(second, group.Events<RoundConfirmed>("a").Last().Round);

        AppendEntriesResponse Confirmation(string from, long round) => new(from, "a", term, true, 1, 1, 0, round);
    }

    // After a slow election, the trust window starts at a fresh heartbeat round instead of the first one.
    [Fact]
    public void The_lease_starts_at_the_time_a_confirmed_heartbeat_round_was_sent()
    {
        _group.SubmitBid("a");
        _group.TickWhenDue("a");
        _group.Deliver(m => m is not (AppendEntries or AppendEntriesResponse));
        var sentAt = _group.Now;
        _group.Advance(300);
        _group.Deliver();
        Assert.Equal(sentAt, _group.Events<Elected>("a").Single().AnchoredAt);

        var slow = new RaftGroup();
        slow.SubmitBid("a");
        slow.TickWhenDue("a");
        slow.Deliver(m => m is not (AppendEntries or AppendEntriesResponse));
        slow.Advance(700);
        slow.Deliver();
        Assert.Equal(slow.Now, slow.Events<Elected>("a").Single().AnchoredAt);
    }

    // Raft thesis 6.2: a leader steps down if an election timeout (here, its lease) elapses without a majority
    // confirming a heartbeat round.
    [Fact]
    public void A_leader_without_a_majority_steps_down_at_the_end_of_its_lease()
    {
        var group = new RaftGroup("abcde");
        var term = group.Elect("a");
        group.Advance(500);
        Assert.False(group.Heartbeat("a", "ab"));
        group.Drop();
        group.RunUntil(() => group.Events<LeadershipLost>("a").Any(), "a");
        Assert.Equal(new LeadershipLost(term, StepDownReason.LeaseExpired), group.Events<LeadershipLost>("a").Single());
        Assert.Equal(0, group["a"].SendHeartbeat(group.Now, term, RaftGroup.LeaseDuration));
        Assert.Equal(new MajorityLost(2, 5), group.Events<MajorityLost>("a").Last());
    }

    // Neither new nor resent log entries extend the lease.
    [Fact]
    public void Writes_do_not_extend_a_lease_that_is_not_renewed()
    {
        var term = _group.Elect("a");
        _group.SubmitBid("b");
        for (var i = 0; i < 30 && _group["a"].IsLeader; i++)
        {
            _group.Advance(50);
            _group.Do("a", r => r.Tick(_group.Now));
            _group.Do("a", r => r.Propose(_group.Now, term, []));
            _group.Deliver();
        }

        Assert.False(_group["a"].IsLeader);
        _group.RunUntil(() => _group["b"].IsLeader);
    }

    // Raft paper section 8, thesis 6.4: a read confirms leadership with a majority but does not extend the lease.
    [Fact]
    public void A_heartbeat_round_for_a_read_confirms_leadership_without_extending_the_lease()
    {
        var term = _group.Elect("a");
        _group.Advance(800);
        var round = _group.Do("a", r => r.SendHeartbeat(_group.Now, term, TimeSpan.Zero));
        Assert.DoesNotContain(_group.Events<RoundConfirmed>("a"), e => e.Round == round);
        _group.Deliver();
        Assert.Equal(TimeSpan.Zero, _group.Events<RoundConfirmed>("a").Single(e => e.Round == round).LeaseDuration);
        _group.Advance(210);
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("c", "b", term + 1, 9, term, -1)).Granted);
    }

    private void SendHeartbeat(long term, TimeSpan leaseDuration, long round) =>
        _group.Step(new AppendEntries("a", "b", term, 0, 0, [], 0, round, leaseDuration, []));
}
