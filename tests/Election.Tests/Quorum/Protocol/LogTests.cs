using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>
/// Log replication: Raft paper, figure 2 (AppendEntries RPC), sections 5.3 and 5.4.2, figures 7 and 8.
/// </summary>
public sealed class LogTests
{
    // Raft paper, figure 7: "when the leader at the top comes to power, it is possible that any of scenarios (a-f)
    // could occur".
    [Theory]
    [InlineData("a: one entry missing", new long[] { 1, 1, 1, 4, 4, 5, 5, 6, 6 })]
    [InlineData("b: many missing", new long[] { 1, 1, 1, 4 })]
    [InlineData("c: one extra uncommitted entry", new long[] { 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6 })]
    [InlineData("d: a later term's entries", new long[] { 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7 })]
    [InlineData("e: missing and extra entries", new long[] { 1, 1, 1, 4, 4, 4, 4 })]
    [InlineData("f: missing and extra entries over two terms", new long[] { 1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3 })]
    public void The_follower_logs_of_Raft_paper_figure_7_converge_to_the_leaders_log(string situation, long[] follower)
    {
        var group = new RaftGroup("abcd");
        long[] leaders = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
        group.Restore("a", 7, leaders);
        group.Restore("b", 7, follower);
        group.Restore("c", 7, 1, 1, 1, 4);
        group.Restore("d", 7, 1, 1, 1, 4);
        Assert.True(group.Elect("a", "acd") == 8, situation);
        group.Heartbeat("a");
        group.RunUntil(() => group.Terms("b") == group.Terms("a"));
        Assert.Equal("1 1 1 4 4 5 5 6 6 6 8", group.Terms("b"));
    }

    // Raft paper, figure 8: a log entry from an earlier term can be overwritten even if a majority has it. Only an
    // entry from the current term commits it.
    [Fact]
    public void An_entry_from_an_earlier_term_is_not_committed_by_counting_replicas()
    {
        var group = new RaftGroup("abcde");
        group.Restore("a", 3, 1, 2);
        group.Restore("b", 3, 1, 2);
        group.Restore("c", 3, 1);
        group.Restore("d", 3, 1);
        group.Restore("e", 3, 1, 3);
        // Raft paper, figure 8(c): peer a leads term 4. Its entry from term 2 has reached peer c, but its entry from
        // term 4 has not.
        group.SubmitBid("a");
        group.TickWhenDue("a");
        group.Deliver(m =>
            m is PreVoteRequest or PreVoteResponse or VoteRequest or VoteResponse && m.From != "e" && m.To != "e");
        group.Drop();
        var term = group["a"].Term;
        Assert.Equal((RaftRole.Leader, 4L), (group["a"].Role, term));
        foreach (var peer in new[] { "b", "c" })
            group.Step(new AppendEntriesResponse(peer, "a", term, true, 2, 1, 0, 0));
        Assert.True(group["a"].Commit < 2, "an entry of term 2 was committed by counting replicas");
        // Raft paper, figure 8(e): once a majority has an entry from the current term, all earlier entries are
        // committed.
        foreach (var peer in new[] { "b", "c" })
            group.Step(new AppendEntriesResponse(peer, "a", term, true, 3, 2, 0, 0));
        Assert.Equal(3, group["a"].Commit);
    }

    // Raft paper, figure 2, AppendEntries RPC, rules 1 to 5.
    [Fact]
    public void A_follower_applies_the_AppendEntries_rules_in_figure_2_of_the_Raft_paper()
    {
        var group = new RaftGroup();
        group.Restore("b", 5, 1, 1, 4);
        Assert.Equal(5, group.GetResponse<AppendEntriesResponse>(Append(4, 3, 4)).Term);
        Assert.False(group.GetResponse<AppendEntriesResponse>(Append(5, 4, 4)).Matched);
        Assert.False(group.GetResponse<AppendEntriesResponse>(Append(5, 3, 5)).Matched);
        Assert.Equal("1 1 4", group.Terms("b"));
        // A reordered AppendEntries request whose entries match does not truncate the log.
        Assert.Equal(2, group.GetResponse<AppendEntriesResponse>(Append(5, 1, 1, 1)).Match);
        Assert.Equal("1 1 4", group.Terms("b"));
        // A conflicting entry truncates the log from its index.
        Assert.Equal(3, group.GetResponse<AppendEntriesResponse>(Append(5, 1, 1, 1, 5)).Match);
        Assert.Equal("1 1 5", group.Terms("b"));

        static AppendEntries Append(long term, long previous, long previousTerm, params long[] entries) => new(
            "a", "b", term, previous, previousTerm,
            [.. entries.Select((t, i) => new LogEntry(previous + 1 + i, t, EntryKind.Command, []))], 0, 0,
            TimeSpan.Zero, []);
    }

    // Raft paper, figure 2, AppendEntries rule 5: commitIndex = min(leaderCommit, index of last new entry).
    [Fact]
    public void A_follower_commits_only_entries_known_to_match_the_leaders_log()
    {
        var group = new RaftGroup();
        group.Restore("b", 5, 1, 1, 4, 4);
        group.Step(new AppendEntries("a", "b", 5, 2, 1, [], 9, 0, TimeSpan.Zero, []));
        Assert.Equal(2, group["b"].Commit);
        Assert.Equal("11", group.Applied("b"));
    }

    // Raft paper, figure 3 (leader completeness) and section 5.3: a committed entry is never truncated, even on a
    // leader's request.
    [Fact]
    public void A_committed_entry_is_never_truncated()
    {
        var group = new RaftGroup();
        group.Restore("b", 5, 1, 1);
        group.Step(new AppendEntries("a", "b", 5, 2, 1, [], 2, 0, TimeSpan.Zero, []));
        var wrong =
            new AppendEntries("a", "b", 5, 1, 1, [new LogEntry(2, 5, EntryKind.Command, [])], 2, 0, TimeSpan.Zero, []);
        Assert.Throws<InvalidOperationException>(() => group["b"].Step(group.Now, wrong));
    }

    // Raft paper, section 5.3: the leader retries lost and reordered requests until all logs match.
    [Fact]
    public void Log_entries_lost_in_transit_are_resent_without_waiting_for_a_lease_renewal()
    {
        var group = new RaftGroup();
        var term = group.Elect("a");
        group.Propose("a", "x");
        group.Drop();
        group.Propose("a", "y");
        group.Drop();
        group.RunUntil(() => group["a"].Commit == group["a"].LastIndex);
        Assert.Equal("xy", group.Applied("a"));
        group.RunUntil(() => group.Applied("b") == "xy" && group.Applied("c") == "xy");
        Assert.Equal(term, group["a"].Term);
    }

    [Fact]
    public void Only_the_leader_of_the_term_accepts_proposals_and_only_up_to_the_uncommitted_limit()
    {
        var group = new RaftGroup();
        var term = group.Elect("a");
        Assert.Equal(Refusal.NotLeader, group["b"].Propose(group.Now, term, []).Refused);
        Assert.Equal(Refusal.NotLeader, group["a"].Propose(group.Now, term - 1, []).Refused);
        var accepted = 0;
        while (group["a"].Propose(group.Now, term, []).IsAccepted)
            accepted++;
        Assert.Equal(Refusal.Busy, group["a"].Propose(group.Now, term, []).Refused);
        Assert.Equal(1024, accepted);
    }
}
