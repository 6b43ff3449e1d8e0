namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Log replication on the follower: Raft paper, figure 2 (AppendEntries RPC) and section 5.3.</content>
internal sealed partial class RaftState
{
    private void HandleAppendEntries(TimeSpan now, AppendEntries append)
    {
        if (!AcceptLeader(now, append))
            return;
        var promised = _promise.TryExtend(now, append.Term, append.LeaseDuration);
        if (promised)
        {
            _waiting.UpdateFromLeader(append.WaitQueue, _settings.Peers, append.From);
            ScheduleCampaign(now);
            _outbox.Events.Add(new LeaderSeen(append.Term, append.From, _promise.Until));
        }

        // A follower must not confirm a lease unless it has promised not to vote for another candidate until the lease
        // expires.
        var round = promised || append.LeaseDuration <= TimeSpan.Zero ? append.Round : 0;
        var matched = append.PrevIndex < _log.SnapshotIndex || _log.TermAt(append.PrevIndex) == append.PrevTerm;
        if (matched)
            MergeEntries(append);
        // A commit in the leader's own term covers every entry ever committed, and this peer has just promised the
        // lease again, so the state that it lost from disk is fully recovered.
        if (HasLostState && promised && matched && Commit >= append.Commit && _log.TermAt(Commit) == append.Term)
            HasLostState = false;
        var match = Math.Max(append.PrevIndex + append.Entries.Count, Commit);
        Send(new AppendEntriesResponse(
            _settings.Self, append.From, Term, matched, matched ? match : 0, append.PrevIndex,
            matched ? 0 : FindRejectHint(append), round));
    }

    /// <summary>
    /// Accepts the sender as leader if its term is current. A stale leader receives a rejection with the current term.
    /// </summary>
    private bool AcceptLeader(TimeSpan now, RaftMessage message)
    {
        if (message.Term < Term)
        {
            Send(new AppendEntriesResponse(_settings.Self, message.From, Term, Matched: false, 0, 0, 0, 0));
            return false;
        }

        if (message.Term == Term && _leadership is not null)
            return false;
        if (message.Term > Term || Role != RaftRole.Follower || Leader != message.From)
            BecomeFollower(now, message.Term, message.From);
        _reachability.OnLeaderContact();
        return true;
    }

    private void MergeEntries(AppendEntries append)
    {
        foreach (var entry in append.Entries)
        {
            // Entries covered by the snapshot are committed and therefore match the leader's.
            if (entry.Index <= _log.SnapshotIndex)
                continue;
            var term = _log.TermAt(entry.Index);
            if (term == entry.Term)
                continue;
            // Truncate only on a conflict: a reordered request must not remove entries that a later one appended.
            if (term is not null)
                Truncate(entry.Index);
            Add(entry);
        }

        // Commit no further than the entries in this request, because beyond them the follower's log may differ from
        // the leader's.
        Commit = Math.Max(Commit, Math.Min(append.Commit, append.PrevIndex + append.Entries.Count));
    }

    private void Truncate(long index)
    {
        if (index <= Commit)
            throw new InvalidOperationException(
                $"Entry {index} is committed and conflicts with the log of the leader of term {Term}: " +
                "a peer lost what it had stored, or the data folders of two clusters were mixed.");
        _log.Truncate(index);
        _eligibility.TruncateFrom(index);
    }

    /// <summary>
    /// Computes the last index at which this follower's log may match the leader's, skipping entries whose terms the
    /// leader cannot have at those indexes (Raft paper, end of section 5.3).
    /// </summary>
    private long FindRejectHint(AppendEntries append)
    {
        var hint = Math.Min(append.PrevIndex - 1, LastIndex);
        while (hint > Commit && _log.TermAt(hint) > append.PrevTerm)
            hint--;
        return hint;
    }
}
