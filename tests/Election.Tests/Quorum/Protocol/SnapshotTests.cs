using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Protocol;

/// <summary>Snapshots: Raft paper, section 7 and figure 13.</summary>
public sealed class SnapshotTests
{
    private readonly RaftGroup _group = new();

    [Fact]
    public void A_follower_that_needs_compacted_entries_receives_the_snapshot()
    {
        LeaveBehind("c");
        _group.RunUntil(() => _group["c"].Commit == _group["a"].Commit && Heartbeat());
        Assert.Equal(RaftGroup.Bytes("state"), _group.Disk("c").Snapshot!.Data);
        Assert.Equal(_group["a"].LastIndex, _group["c"].LastIndex);

        bool Heartbeat() => _group.Heartbeat("a");
    }

    // The leader must not lose its lease when its majority depends on a follower that needs a snapshot.
    [Fact]
    public void A_follower_that_waits_for_a_snapshot_confirms_leases()
    {
        LeaveBehind("c");
        var round = _group.Do("a", r => r.SendHeartbeat(_group.Now, r.Term, RaftGroup.LeaseDuration));
        _group.Deliver(m =>
            m is not InstallSnapshot && "ac".Contains(m.From, StringComparison.Ordinal) &&
            "ac".Contains(m.To, StringComparison.Ordinal));
        Assert.Contains(_group.Events<RoundConfirmed>("a"), e => e.Round == round);
    }

    // Raft paper, figure 13 (InstallSnapshot RPC), steps 6 and 7.
    [Theory]
    [InlineData(3, 2, "3 3", "entries that match the snapshot are kept")]
    [InlineData(3, 9, "", "entries that conflict with the snapshot are discarded")]
    public void Entries_after_a_snapshot_are_kept_only_if_the_log_matches_it(
        long index, long term, string remaining, string reason)
    {
        _group.Restore("b", 9, 1, 2, 2, 3, 3);
        _group.Step(new InstallSnapshot("a", "b", 9, new Snapshot(index, term, ["a", "b", "c"], RaftGroup.Bytes("s"))));
        Assert.True(remaining == _group.Terms("b"), reason);
        Assert.Equal(3, _group["b"].Commit);
        _group.Restart("b");
        Assert.Equal(3 + (remaining.Length + 1) / 2, _group["b"].LastIndex);
    }

    [Fact]
    public void An_older_snapshot_and_entries_covered_by_the_snapshot_are_ignored()
    {
        _group.Step(new InstallSnapshot("a", "b", 5, new Snapshot(10, 4, ["a", "b", "c"], [])));
        _group.Step(new InstallSnapshot("a", "b", 5, new Snapshot(7, 4, ["a", "b", "c"], [])));
        Assert.Equal(10, _group["b"].Commit);
        // This AppendEntries request starts inside the snapshot and ends after it.
        var append = new AppendEntries(
            "a",
            "b",
            5,
            8,
            4,
            [.. Enumerable.Range(9, 4).Select(i => new LogEntry(i, i < 11 ? 4 : 5, EntryKind.Command, []))],
            11,
            0,
            TimeSpan.Zero,
            []);
        var response = _group.GetResponse<AppendEntriesResponse>(append);
        Assert.Equal((true, 12L), (response.Matched, response.Match));
        Assert.Equal((12L, 11L), (_group["b"].LastIndex, _group["b"].Commit));
        Assert.Equal("5 5", _group.Terms("b"));
        // A request that ends inside the snapshot is acknowledged with the commit index.
        Assert.Equal(
            11,
            _group.GetResponse<AppendEntriesResponse>(append with { PrevIndex = 2, PrevTerm = 1, Entries = [] }).Match);
    }

    [Fact]
    public void A_snapshot_preserves_the_voter_configuration()
    {
        var group = new RaftGroup("abc", "a");
        var term = group.Elect("a");
        group.Do("a", r => r.MakeEligible(group.Now, term, "b"));
        group.Deliver();
        group.Do("a", r => r.Compact(r.Commit, []));
        group.Restart("a");
        Assert.Equal(["a", "b"], group["a"].Eligible);
        Assert.Throws<ArgumentOutOfRangeException>(() => group["a"].Compact(group["a"].LastIndex + 1, []));
    }

    // Simulates a crash after persisting the leader's snapshot but before removing the conflicting entries.
    [Fact]
    public void Persisted_entries_that_conflict_with_the_snapshot_are_dropped_at_startup()
    {
        var disk = _group.Disk("b");
        disk.Store(new Ready
        {
            TruncateFrom = 1,
            Entries = [.. Enumerable.Range(1, 6).Select(i => new LogEntry(i, 1, EntryKind.Command, []))],
        });
        disk.Store(new Ready { Snapshot = new Snapshot(4, 3, ["a", "b", "c"], []) });
        _group.Restart("b");
        Assert.Equal((4L, 3L), (_group["b"].LastIndex, _group["b"].Term));
    }

    private void LeaveBehind(string id)
    {
        _group.Elect("a", "ab");
        for (var i = 0; i < 5; i++)
        {
            _group.Propose("a", "x");
            _group.DeliverAmong("ab");
            _group.Drop(m => m.To == id);
        }

        _group.Do("a", r => r.Compact(r.Commit, RaftGroup.Bytes("state")));
        Assert.True(_group.Heartbeat("a", "abc"));
    }
}
