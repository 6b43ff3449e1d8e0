using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>Voter configuration: Raft thesis, sections 4.1 (single-server changes) and 4.2.</summary>
public sealed class EligibilityTests
{
    [Fact]
    public void Only_voters_campaign_and_count_toward_a_majority_while_other_peers_only_replicate()
    {
        var group = new RaftGroup("abcde", "ab");
        group.SubmitBid("e", 9);
        Assert.Equal(TimeSpan.MaxValue, group["e"].WakeAt);
        group.Elect("a", "abe");
        group.Propose("a", "x");
        group.DeliverAmong("ae");
        Assert.Equal(string.Empty, group.Applied("a"));
        group.DeliverAmong("abe");
        Assert.Equal("x", group.Applied("a"));
        Assert.DoesNotContain(group["a"].WaitQueue, s => s.Id == "e");
        group.Heartbeat("a", "abe");
        Assert.Equal("x", group.Applied("e"));
        // A majority of all peers that is not a majority of the voters does not confirm a heartbeat round.
        group.Drop();
        Assert.False(group.Heartbeat("a", "acde"));
    }

    // Raft thesis 4.1: a new voter configuration is used as soon as its entry is in the log.
    [Fact]
    public void A_promoted_peer_counts_as_a_voter_as_soon_as_its_entry_is_appended()
    {
        var group = new RaftGroup("abc", "a");
        var term = group.Elect("a", "abc");
        Assert.True(group.Do("a", r => r.MakeEligible(group.Now, term, "b")).IsAccepted);
        Assert.Equal(["a", "b"], group["a"].Eligible);
        Assert.True(group["a"].Commit < group["a"].LastIndex);
        group.Deliver();
        Assert.Equal(group["a"].LastIndex, group["a"].Commit);
        Assert.True(group["b"].IsEligible);
        group.SubmitBid("b", 3);
        group.Heartbeat("a");
        group.Do("a", r => r.Transfer(group.Now, term));
        group.Deliver();
        Assert.True(group["b"].IsLeader);
    }

    // Raft thesis 4.1: one membership change at a time, and (Ongaro, raft-dev 2015) none before an entry of the current
    // term is committed.
    [Fact]
    public void A_membership_change_waits_until_the_previous_one_is_committed_and_confirmed_by_a_lease()
    {
        var group = new RaftGroup("abcde", "abc");
        var term = group.Elect("a");
        group.Do("a", r => r.MakeEligible(group.Now, term, "d"));
        Assert.Equal(Refusal.ChangePending, group["a"].MakeEligible(group.Now, term, "e").Refused);
        group.Deliver();
        // The membership change is committed, but peer a's lease may rest on only peers a and b. After another change,
        // c, d and e could elect a second leader during that lease.
        Assert.Equal(group["a"].LastIndex, group["a"].Commit);
        Assert.Equal(Refusal.ChangePending, group["a"].MakeEligible(group.Now, term, "e").Refused);
        Assert.True(group.Heartbeat("a"));
        Assert.True(group.Do("a", r => r.MakeEligible(group.Now, term, "e")).IsAccepted);
        group.Deliver();
        Assert.Equal(5, group["a"].Eligible.Count);
    }

    [Fact]
    public void An_invalid_membership_change_is_refused()
    {
        var group = new RaftGroup("abc", "ab");
        var term = group.Elect("a", "ab");
        Assert.Equal(Refusal.UnknownPeer, group["a"].MakeEligible(group.Now, term, "x").Refused);
        Assert.Equal(Refusal.AlreadyEligible, group["a"].MakeEligible(group.Now, term, "b").Refused);
        Assert.Equal(Refusal.NotLeader, group["b"].MakeEligible(group.Now, term, "c").Refused);
        for (var i = 0; i < 5; i++)
        {
            group.Advance(300);
            group.Heartbeat("a", "ab");
        }

        Assert.Equal(Refusal.Behind, group["a"].MakeEligible(group.Now, term, "c").Refused);
    }

    // Raft thesis 4.1: a server always uses the latest configuration in its log, so truncating the log reverts a
    // membership change.
    [Fact]
    public void A_truncated_membership_change_is_reverted()
    {
        var group = new RaftGroup("abc", "ab");
        group.Step(new AppendEntries(
            "a",
            "b",
            1,
            0,
            0,
            [new LogEntry(1, 1, EntryKind.Eligible, RaftGroup.Bytes("c"))],
            0,
            0,
            TimeSpan.Zero,
            []));
        Assert.Equal(3, group["b"].Eligible.Count);
        group.Step(
            new AppendEntries("a", "b", 2, 0, 0, [new LogEntry(1, 2, EntryKind.Command, [])], 0, 0, TimeSpan.Zero, []));
        Assert.Equal(["a", "b"], group["b"].Eligible);
        group.Restart("b");
        Assert.Equal(["a", "b"], group["b"].Eligible);
    }

    // Raft thesis 4.2.2 and following: a server votes regardless of its local voter configuration; the candidate
    // decides which votes count.
    [Fact]
    public void A_peer_that_has_not_learned_of_its_promotion_to_voter_still_votes()
    {
        var group = new RaftGroup("abcd", "abc");
        Assert.True(group.GetResponse<VoteResponse>(new VoteRequest("b", "d", 1, 5, 1, -1)).Granted);
    }

    [Fact]
    public void The_vote_of_a_peer_that_is_not_eligible_is_not_counted()
    {
        var group = new RaftGroup("abcd", "abc");
        group.WinPreVote("a");
        group.Step(new VoteResponse("d", "a", 1, true));
        Assert.Equal(RaftRole.Candidate, group["a"].Role);
    }
}
