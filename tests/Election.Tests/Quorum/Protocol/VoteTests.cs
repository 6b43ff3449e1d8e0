using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>
/// Elections: Raft paper, figure 2 (RequestVote RPC) and sections 5.2 and 5.4.1; Raft thesis, section 9.6.
/// </summary>
public sealed class VoteTests
{
    private readonly RaftGroup _group = new();

    // Raft paper, figure 2, RequestVote RPC, receiver implementation, rule 2.
    [Fact]
    public void A_peer_votes_once_in_a_term()
    {
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("b", "a", 1, 0, 0, -1)).Granted);
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("c", "a", 1, 0, 0, -1)).Granted);
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("b", "a", 1, 0, 0, -1)).Granted);
        Assert.True(_group.GetResponse<VoteResponse>(new VoteRequest("c", "a", 2, 0, 0, -1)).Granted);
    }

    // Raft paper, figure 2, state: votedFor and currentTerm are persistent, and updated before responding.
    [Fact]
    public void A_vote_survives_a_restart_and_is_persisted_before_it_is_sent()
    {
        _group["a"].Step(_group.Now, new VoteRequest("b", "a", 3, 0, 0, -1));
        var ready = _group["a"].TakeReady()!;
        Assert.Equal(new HardState(3, "b", TimeSpan.Zero), ready.HardState);
        Assert.Single(ready.Messages);

        _group.Disk("a").Store(ready);
        _group.Restart("a");
        Assert.False(_group.GetResponse<VoteResponse>(new VoteRequest("c", "a", 3, 0, 0, -1)).Granted);
        Assert.Equal(3, _group["a"].Term);
    }

    // Raft paper, figure 2, RequestVote rule 1: reply false if term < currentTerm.
    [Fact]
    public void A_vote_request_from_an_old_term_is_rejected_with_the_current_term()
    {
        _group.Restore("a", 5);
        var response = _group.GetResponse<VoteResponse>(new VoteRequest("b", "a", 4, 9, 4, -1));
        Assert.Equal((false, 5L), (response.Granted, response.Term));
    }

    // Raft paper, section 5.4.1: the log with the later last term is more up to date; if the terms are equal, the
    // longer log is.
    [Theory]
    [InlineData(3, 2, true)]
    [InlineData(4, 2, true)]
    [InlineData(1, 3, true)]
    [InlineData(2, 2, false)]
    [InlineData(9, 1, false)]
    public void Only_a_candidate_with_an_up_to_date_log_gets_a_vote(long lastIndex, long lastTerm, bool granted)
    {
        _group.Restore("a", 3, 1, 1, 2);
        Assert.Equal(
            granted,
            _group.GetResponse<PreVoteResponse>(new PreVoteRequest("b", "a", 4, 1, lastIndex, lastTerm)).Granted);
        Assert.Equal(
            granted, _group.GetResponse<VoteResponse>(new VoteRequest("b", "a", 4, lastIndex, lastTerm, -1)).Granted);
    }

    // Raft paper, section 5.2: a candidate wins with the votes of a majority for the same term.
    [Fact]
    public void Duplicate_votes_and_votes_from_an_earlier_term_do_not_count()
    {
        var group = new RaftGroup("abcde");
        group.WinPreVote("a");
        Assert.Equal(RaftRole.Candidate, group["a"].Role);
        group.Step(new VoteResponse("b", "a", 1, true));
        group.Step(new VoteResponse("b", "a", 1, true));
        group.Step(new VoteResponse("c", "a", 0, true));
        Assert.Equal(RaftRole.Candidate, group["a"].Role);
        group.Step(new VoteResponse("c", "a", 1, true));
        Assert.Equal(RaftRole.Leader, group["a"].Role);
    }

    // Raft thesis 9.6: Pre-Vote changes no terms, so a partitioned peer does not disrupt the cluster when it rejoins.
    [Fact]
    public void A_partitioned_peer_does_not_increase_its_term()
    {
        _group.Elect("a");
        _group.SubmitBid("c");
        for (var i = 0; i < 20; i++)
        {
            _group.TickWhenDue("c");
            _group.Drop();
        }

        Assert.Equal(1, _group["c"].Term);
        Assert.Equal(RaftRole.PreCandidate, _group["c"].Role);
        Assert.Equal(new MajorityLost(1, 3), _group.Events<MajorityLost>("c").Single());
        _group.Do("a", r => r.Tick(_group.Now));
        _group.SubmitBid("a");
        _group.RunUntil(() => _group["a"].IsLeader || _group["c"].IsLeader);
        Assert.NotEmpty(_group.Events<MajorityRestored>("c"));
    }

    // Raft thesis 9.6: a granted pre-vote applies only to the campaign that requested it; one for an earlier campaign
    // may be outdated.
    [Fact]
    public void A_late_pre_vote_for_an_earlier_campaign_in_the_same_term_does_not_count()
    {
        _group.SubmitBid("a");
        _group.TickWhenDue("a");
        var first = _group.InFlight.OfType<PreVoteRequest>().First(m => m.To == "b");
        _group.Drop();
        _group.TickWhenDue("a");
        _group.Drop();
        _group.Step(new PreVoteResponse("b", "a", first.Term, first.Campaign, true));
        Assert.Equal((RaftRole.PreCandidate, 0L), (_group["a"].Role, _group["a"].Term));
    }

    // Raft paper, figure 2, rules for all servers: a server that sees a higher term converts to follower.
    [Fact]
    public void A_higher_term_deposes_a_leader_and_a_current_leader_ends_a_candidacy()
    {
        var term = _group.Elect("a");
        _group.Step(new AppendEntriesResponse("b", "a", term + 1, false, 0, 0, 0, 0));
        Assert.Equal(new LeadershipLost(term, StepDownReason.HigherTerm), _group.Events<LeadershipLost>("a").Single());
        Assert.Equal((RaftRole.Follower, term + 1), (_group["a"].Role, _group["a"].Term));

        var other = new RaftGroup();
        other.WinPreVote("a");
        other.Step(new AppendEntries("b", "a", other["a"].Term, 0, 0, [], 0, 1, RaftGroup.LeaseDuration, []));
        Assert.Equal((RaftRole.Follower, "b"), (other["a"].Role, other["a"].Leader));
    }

    [Fact]
    public void A_withdrawn_candidate_ignores_late_votes()
    {
        _group.WinPreVote("a");
        _group.Do("a", r => r.Withdraw(_group.Now));
        _group.Deliver();
        Assert.Equal(RaftRole.Follower, _group["a"].Role);
        Assert.Equal(TimeSpan.MaxValue, _group["a"].WakeAt);
    }
}
