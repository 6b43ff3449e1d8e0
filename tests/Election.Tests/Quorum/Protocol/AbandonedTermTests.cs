using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>
/// A voter's promise not to vote during a leader's lease must not delay the next leader if that leader's term was
/// abandoned.
/// </summary>
public sealed class AbandonedTermTests
{
    private static readonly TimeSpan LongLease = TimeSpan.FromSeconds(60);

    private readonly RaftGroup _group = new();

    // Peer a wins with b's vote and b's promise not to vote again during the lease. Peer c, campaigning in a higher
    // term, deposes a but does not win.
    [Fact]
    public void A_term_lost_before_its_win_was_announced_does_not_keep_its_voters_from_voting_again()
    {
        Collide();
        Deliver("a", "b");
        Assert.Equal(RaftRole.Leader, _group["a"].Role);
        _group.Deliver(m => m is AppendEntries && m.To == "b");
        _group.Deliver(m => m is VoteRequest or VoteResponse);
        Assert.Equal(new LeadershipLost(1, StepDownReason.HigherTerm), _group.Events<LeadershipLost>("a").Single());
        Assert.DoesNotContain("abc", i => _group.Events<Elected>(i.ToString()).Any());
        _group.RunWithin(600, () => _group.Peers.Values.Any(p => p.IsLeader));
    }

    // Peer a is deposed after the Elected event was raised, so its candidate may rely on the lease until it reports
    // that it has stepped down.
    [Fact]
    public void Voters_elect_no_new_leader_until_the_deposed_leader_releases_its_lost_term()
    {
        Collide();
        Deliver("a", "b");
        _group.Deliver(m => (m is AppendEntries && m.To == "b") || (m is AppendEntriesResponse && m.From == "b"));
        Assert.Equal(1, _group.Events<Elected>("a").Single().Term);
        _group.Deliver(m => m is VoteRequest or VoteResponse);
        Assert.Equal(new LeadershipLost(1, StepDownReason.HigherTerm), _group.Events<LeadershipLost>("a").Single());
        var until = _group.Now + TimeSpan.FromSeconds(3);
        while (_group.Now < until)
        {
            _group.Advance(50);
            foreach (var id in "abc".Select(i => i.ToString()))
                _group.Do(id, r => r.Tick(_group.Now));
            _group.Deliver();
        }

        Assert.DoesNotContain("bc", i => _group.Events<Elected>(i.ToString()).Any());
        _group.Do("a", r => r.ReleaseLostTerm(_group.Now, 2));
        Assert.Empty(_group.InFlight.OfType<LeaseReleased>());
        _group.Do("a", r => r.ReleaseLostTerm(_group.Now, 1));
        _group.RunWithin(600, () => _group.Peers.Values.Any(p => p.IsLeader));
    }

    // Peer c becomes the leader and fails before peer b learns of it. Peer a knows that its own term is released, and
    // announces that when it campaigns.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_term_lost_to_a_leader_that_then_fails_does_not_keep_its_voters_from_voting_again(bool announced)
    {
        Collide();
        Deliver("a", "b");
        _group.Deliver(m =>
            (m is AppendEntries && m.To == "b") || (announced && m is AppendEntriesResponse && m.From == "b"));
        Assert.Equal(announced, _group["a"].IsLeader);
        _group.Drop();
        _group.Step(new AppendEntries("c", "a", 9, 0, 0, [], 0, 0, TimeSpan.Zero, []));
        Assert.Equal(
            ("c", new LeadershipLost(1, StepDownReason.HigherTerm)),
            (_group["a"].Leader, _group.Events<LeadershipLost>("a").Single()));
        _group.Do("a", r => r.ReleaseLostTerm(_group.Now, 1));
        _group.SubmitBid("a", leaseDuration: LongLease);
        _group.RunWithin(600, () => _group["a"].IsLeader, "ab");
    }

    // A candidacy that is canceled during its election must not leave a lease behind.
    [Fact]
    public void A_term_won_for_a_withdrawn_candidacy_is_released()
    {
        _group.SubmitBid("a");
        _group.TickWhenDue("a");
        _group.Deliver(m => m is not AppendEntriesResponse);
        Assert.Equal(RaftRole.Leader, _group["a"].Role);
        _group.Do("a", r => r.Withdraw(_group.Now));
        _group.Deliver();
        Assert.Empty(_group.Events<Elected>("a"));
        Assert.NotEmpty(_group.Events<LeaseVacated>("b"));
        Assert.Equal(RaftRole.Follower, _group["a"].Role);
    }

    /// <summary>Makes peer a campaign in term 1 and peer c in term 9, each unaware of the other.</summary>
    private void Collide()
    {
        _group.SubmitBid("a", leaseDuration: LongLease);
        _group.Do("c", r => r.SubmitBid(_group.Now, RaftGroup.Bid("c", leaseDuration: LongLease) with { MinTerm = 9 }));
        _group.TickWhenDue("a");
        _group.TickWhenDue("c");
        _group.Deliver(m => m is PreVoteRequest or PreVoteResponse);
        Assert.All(["a", "c"], i => Assert.Equal(RaftRole.Candidate, _group[i].Role));
        Assert.Equal((1L, 9L), (_group["a"].Term, _group["c"].Term));
    }

    private void Deliver(string one, string other) =>
        _group.Deliver(m =>
            m is VoteRequest or VoteResponse && ((m.From == one && m.To == other) || (m.From == other && m.To == one)));
}
