using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>
/// Campaign order when the lease is free: peers campaign one at a time, highest priority first, and a leader is always
/// elected.
/// </summary>
public sealed class CampaignOrderTests
{
    // Section 5.2 of the Raft paper randomizes election timeouts. Here they are staggered by priority and peer id, so
    // the other peers need not campaign.
    [Fact]
    public void Only_the_highest_priority_peer_campaigns_and_ties_go_to_the_lower_id()
    {
        var group = new RaftGroup("abcde");
        group.Elect("a");
        group.SubmitBid("b", 1);
        group.SubmitBid("c", 5);
        group.SubmitBid("d", 5);
        group.SubmitBid("e");
        group.Heartbeat("a");
        group.Heartbeat("a");
        string[] order = [.. new[] { "b", "c", "d", "e" }.OrderBy(i => group[i].WakeAt)];
        Assert.Equal(["c", "d", "b", "e"], order);
        Assert.True(group["d"].WakeAt - group["c"].WakeAt > TimeSpan.Zero);
        // The leader has failed, and only peer c, which ranks first, campaigns.
        group.RunUntil(() => group["c"].IsLeader, "bcde");
        Assert.All(["b", "d", "e"], i => Assert.Equal(RaftRole.Follower, group[i].Role));
        Assert.Equal(2, group["c"].Term);
    }

    [Fact]
    public void New_peers_that_know_nothing_of_each_other_campaign_in_id_order()
    {
        var group = new RaftGroup();
        foreach (var id in new[] { "c", "b", "a" })
            group.SubmitBid(id);
        Assert.True(group["a"].WakeAt < group["b"].WakeAt && group["b"].WakeAt < group["c"].WakeAt);
        group.RunUntil(() => group["a"].IsLeader);
        Assert.Equal(1, group["a"].Term);
    }

    [Fact]
    public void A_failed_highest_priority_peer_delays_the_election_only_until_the_next_peers_turn()
    {
        var group = new RaftGroup("abcd");
        group.Elect("a");
        group.SubmitBid("b", 5);
        group.SubmitBid("c");
        group.Heartbeat("a");
        group.Heartbeat("a");
        Assert.InRange(
            group["c"].WakeAt - group["b"].WakeAt, TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(80));
        group.RunUntil(() => group["c"].IsLeader, "cd" + "a");
    }

    [Fact]
    public void A_split_vote_is_resolved_by_timeout()
    {
        var group = new RaftGroup("ab");
        foreach (var id in new[] { "a", "b" })
        {
            group.SubmitBid(id);
            group.TickWhenDue(id);
        }

        group.Deliver(m => m is PreVoteRequest or PreVoteResponse);
        Assert.All(["a", "b"], i => Assert.Equal(RaftRole.Candidate, group[i].Role));
        group.Deliver();
        Assert.All(["a", "b"], i => Assert.Equal((RaftRole.Candidate, 1L), (group[i].Role, group[i].Term)));
        group.RunUntil(() => group["a"].IsLeader || group["b"].IsLeader);
        Assert.True(group["a"].IsLeader);
    }

    // A nearby voter rejects immediately while the others are distant or have slow disks. One rejection does not prove
    // a split vote.
    [Fact]
    public void A_rejection_does_not_shorten_the_wait_for_votes_in_flight()
    {
        var group = new RaftGroup("abcde");
        group.WinPreVote("a");
        Assert.Equal((RaftRole.Candidate, 1L), (group["a"].Role, group["a"].Term));
        group.Step(new VoteResponse("b", "a", 1, Granted: false));
        group.Advance(200);
        group.Do("a", r => r.Tick(group.Now));
        group.Deliver();
        Assert.Equal((true, 1L), (group["a"].IsLeader, group["a"].Term));
        Assert.Empty(group.Events<MajorityLost>("a"));
    }

    // In the Raft paper every server campaigns. Here only peers with a waiting candidate do, and the only such peer may
    // lack committed entries.
    [Fact]
    public void A_voter_with_a_newer_log_than_all_candidates_brings_their_logs_up_to_date()
    {
        var group = new RaftGroup();
        group.Elect("a");
        group.Propose("a", "x");
        group.DeliverAmong("ac");
        Assert.Equal("x", group.Applied("a"));
        group.Drop();
        group.SubmitBid("b");
        // Peer a has failed. Peer c has no candidacy and must not vote for peer b while b's log is behind.
        group.RunUntil(() => group["b"].IsLeader, "bc");
        Assert.Equal("x", group.Applied("b"));
        Assert.Empty(group.Events<Elected>("c"));
        Assert.Equal(TimeSpan.MaxValue, group["c"].WakeAt);
    }

    [Fact]
    public void A_lone_peer_elects_itself_and_confirms_its_own_heartbeats()
    {
        var group = new RaftGroup("a");
        var term = group.Elect("a");
        Assert.True(group.Heartbeat("a"));
        group.Propose("a", "x");
        Assert.Equal("x", group.Applied("a"));
        group.Do("a", r => r.Transfer(group.Now, term));
        Assert.False(group["a"].IsLeader);
    }
}
