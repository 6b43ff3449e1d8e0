using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Stores.Quorum.Paper;

/// <summary>
/// Leases and reads (Raft thesis, sections 4.2.3, 6.4 and 6.4.1), including the rules for a restarted voter.
/// </summary>
public sealed class LeaseTests
{
    private readonly RaftGroup _group = new();

    // Thesis 4.2.3 and 6.4.1: during the leader's lease a voter neither grants a vote nor changes its term.
    [Fact]
    public void A_voter_grants_no_vote_during_the_leaders_lease()
    {
        var term = _group.Elect("a");
        _group.Pass(990);
        Assert.False(_group.Answer<PreVoteAnswer>(new PreVoteRequest("c", "b", term + 1, 1, 9, term)).Granted);
        Assert.False(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", term + 1, 9, term, -1)).Granted);
        Assert.Equal(term, _group["b"].Term);
        _group.Pass(20);
        Assert.True(_group.Answer<PreVoteAnswer>(new PreVoteRequest("c", "b", term + 1, 2, 9, term)).Granted);
        Assert.True(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", term + 1, 9, term, -1)).Granted);
    }

    // The lease duration sent by the leader applies, regardless of the voter's own settings.
    [Fact]
    public void The_leaders_lease_counts_and_a_shorter_one_takes_nothing_back()
    {
        Beat(1, TimeSpan.FromSeconds(3), 2);
        Beat(1, TimeSpan.FromSeconds(1), 3);
        _group.Pass(2_990);
        Assert.False(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
        _group.Pass(20);
        Assert.True(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
    }

    // The leader of a later term waited for all earlier leases to expire, so a longer earlier promise can be dropped.
    [Fact]
    public void The_lease_of_a_later_term_replaces_a_longer_earlier_lease()
    {
        Beat(1, TimeSpan.FromSeconds(30), 1);
        Beat(2, TimeSpan.FromSeconds(1), 1);
        Assert.Equal(TimeSpan.FromSeconds(1), _group.Disk("b").HardState!.Promised);
        _group.Pass(1_010);
        Assert.True(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", 3, 0, 0, -1)).Granted);
    }

    // A promise is persisted before it is sent, and a restarted voter waits for the longest one.
    [Fact]
    public void A_restarted_voter_gives_no_vote_for_a_full_lease()
    {
        Beat(1, TimeSpan.FromSeconds(1), 1);
        _group.Pass(900);
        _group.Restart("b");
        _group.Stand("b");
        _group.Pass(990);
        Assert.True(_group["b"].WakeAt > _group.Now);
        Assert.False(_group.Answer<PreVoteAnswer>(new PreVoteRequest("c", "b", 2, 1, 0, 0)).Granted);
        Assert.False(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
        _group.Pass(20);
        Assert.True(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
    }

    // The promise made before the restart is longer than the first lease after it, and must still be honored.
    [Fact]
    public void A_heartbeat_after_a_restart_does_not_shorten_the_promise_for_that_term()
    {
        Beat(1, TimeSpan.FromSeconds(3), 1);
        _group.Restart("b");
        Beat(1, TimeSpan.FromSeconds(1), 2);
        Assert.Equal(TimeSpan.FromSeconds(3), _group.Disk("b").HardState!.Promised);
        _group.Pass(2_990);
        Assert.False(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", 2, 0, 0, -1)).Granted);
    }

    [Fact]
    public void A_new_peer_has_promised_nothing_and_does_not_wait()
    {
        _group.Stand("a");
        Assert.True(_group["a"].WakeAt - _group.Now < TimeSpan.FromMilliseconds(50));
        Assert.True(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", 1, 0, 0, -1)).Granted);
    }

    // Thesis 6.4.1: the lease starts when the confirmed round was sent, so each response counts only for its own round.
    [Fact]
    public void A_round_is_confirmed_by_answers_to_this_very_round()
    {
        var group = new RaftGroup("abcde");
        var term = group.Elect("a");
        var sentAt = group.Now;
        var first = group.Do("a", r => r.Beat(group.Now, term, RaftGroup.Lease));
        group.Lose();
        group.Pass(300);
        var second = group.Do("a", r => r.Beat(group.Now, term, RaftGroup.Lease));
        group.Lose();
        group.Step(Confirms("b", first));
        group.Step(Confirms("c", second));
        group.Step(Confirms("b", first));
        Assert.DoesNotContain(group.Events<RoundConfirmed>("a"), e => e.Round >= first);
        group.Step(Confirms("d", first));
        Assert.Equal(new RoundConfirmed(term, first, sentAt, RaftGroup.Lease), group.Events<RoundConfirmed>("a").Last());
        group.Step(Confirms("e", second));
        Assert.Equal(second, group.Events<RoundConfirmed>("a").Last().Round);

        AppendAnswer Confirms(string from, long round) => new(from, "a", term, true, 1, 1, 0, round);
    }

    // After a slow election, the trust window is anchored at a fresh round instead of the first one.
    [Fact]
    public void The_seat_is_held_from_the_sending_of_a_confirmed_round()
    {
        _group.Stand("a");
        _group.Wake("a");
        _group.Deliver(m => m is not (Append or AppendAnswer));
        var sentAt = _group.Now;
        _group.Pass(300);
        _group.Deliver();
        Assert.Equal(sentAt, _group.Events<Elected>("a").Single().AnchoredAt);

        var slow = new RaftGroup();
        slow.Stand("a");
        slow.Wake("a");
        slow.Deliver(m => m is not (Append or AppendAnswer));
        slow.Pass(700);
        slow.Deliver();
        Assert.Equal(slow.Now, slow.Events<Elected>("a").Single().AnchoredAt);
    }

    // Thesis 6.2: a leader steps down if an election timeout (here, its lease) elapses without a majority confirming a
    // round.
    [Fact]
    public void A_leader_without_a_majority_steps_down_at_the_end_of_its_lease()
    {
        var group = new RaftGroup("abcde");
        var term = group.Elect("a");
        group.Pass(500);
        Assert.False(group.Beat("a", "ab"));
        group.Lose();
        group.RunUntil(() => group.Events<Lost>("a").Any(), "a");
        Assert.Equal(new Lost(term, LostBecause.LeaseRanOut), group.Events<Lost>("a").Single());
        Assert.Equal(0, group["a"].Beat(group.Now, term, RaftGroup.Lease));
        Assert.Equal(new MajorityMissing(2, 5), group.Events<MajorityMissing>("a").Last());
    }

    // Neither new nor resent entries extend the lease.
    [Fact]
    public void Writes_do_not_keep_a_seat_that_nobody_renews()
    {
        var term = _group.Elect("a");
        _group.Stand("b");
        for (var i = 0; i < 30 && _group["a"].Leads; i++)
        {
            _group.Pass(50);
            _group.Do("a", r => r.Tick(_group.Now));
            _group.Do("a", r => r.Propose(_group.Now, term, []));
            _group.Deliver();
        }

        Assert.False(_group["a"].Leads);
        _group.RunUntil(() => _group["b"].Leads);
    }

    // Paper section 8, thesis 6.4: a read confirms leadership with a majority but does not extend the lease.
    [Fact]
    public void A_heartbeat_round_for_a_read_confirms_leadership_without_extending_the_lease()
    {
        var term = _group.Elect("a");
        _group.Pass(800);
        var round = _group.Do("a", r => r.Beat(_group.Now, term, TimeSpan.Zero));
        Assert.DoesNotContain(_group.Events<RoundConfirmed>("a"), e => e.Round == round);
        _group.Deliver();
        Assert.Equal(TimeSpan.Zero, _group.Events<RoundConfirmed>("a").Single(e => e.Round == round).Lease);
        _group.Pass(210);
        Assert.True(_group.Answer<VoteAnswer>(new VoteRequest("c", "b", term + 1, 9, term, -1)).Granted);
    }

    private void Beat(long term, TimeSpan lease, long round) =>
        _group.Step(new Append("a", "b", term, 0, 0, [], 0, round, lease, []));
}
