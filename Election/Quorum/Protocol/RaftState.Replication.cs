namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Log replication on the leader: Raft paper, sections 5.3 and 5.4.2.</content>
internal sealed partial class RaftState
{
    private Proposal Propose(TimeSpan now, long term, EntryKind kind, byte[] data)
    {
        if (!IsLeader || Term != term)
            return Refusal.NotLeader;
        if (LastIndex - Commit >= _settings.MaxUncommittedEntries)
            return Refusal.Busy;
        var leadership = _leadership!;
        AppendAsLeader(kind, data);
        var index = LastIndex;
        BroadcastAppend(now, leadership);
        MaybeCommit(now, leadership);
        return new Proposal(index, Refusal.None);
    }

    private void AppendAsLeader(EntryKind kind, byte[] data) => Add(new LogEntry(LastIndex + 1, Term, kind, data));

    private void Add(LogEntry entry)
    {
        _log.Add(entry);
        _eligibility.OnAppended(entry);
    }

    /// <summary>
    /// Sends new entries to all reachable followers. These messages carry no lease; otherwise writes and resends would
    /// keep alive a leader that no longer renews.
    /// </summary>
    private void BroadcastAppend(TimeSpan now, LeaderState leadership)
    {
        foreach (var peer in Others(_settings.Peers))
        {
            if (leadership.IsRecentlyActive(peer, now))
                SendAppend(now, leadership, peer, 0, TimeSpan.Zero);
        }
    }

    private void SendAppend(TimeSpan now, LeaderState leadership, string peer, long round, TimeSpan leaseDuration)
    {
        var follower = leadership.Followers[peer];
        var canSend = leadership.IsRecentlyActive(peer, now);
        var previous = follower.Next - 1;
        if (_log.TermAt(previous) is not { } previousTerm)
        {
            if (canSend)
                SendSnapshot(now, leadership, peer, follower);
            if (round == 0)
                return;
            // A follower that needs a snapshot can still confirm the lease, through a heartbeat at index 0, which every
            // log matches.
            previous = 0;
            previousTerm = 0;
            canSend = false;
        }

        var entries = canSend && follower.CanSendEntries
            ? _log.From(follower.Next, _settings.MaxEntriesPerMessage, _settings.MaxBytesPerMessage)
            : [];
        // This message cannot advance the follower's commit index beyond the entries that it carries.
        var commitToSend = Math.Min(Commit, previous + entries.Count);
        if (round == 0 && entries.Count == 0 && commitToSend <= follower.CommitSent)
            return;
        follower.RecordSent(now, entries.Count, commitToSend);
        if (entries.Count > 0)
            ScheduleResend(leadership, now + _settings.ResendInterval);
        var waitQueue = leaseDuration > TimeSpan.Zero ? WaitQueue : [];
        Send(new AppendEntries(
            _settings.Self, peer, Term, previous, previousTerm, entries, Commit, round, leaseDuration, waitQueue));
    }

    private void HandleAppendResponse(TimeSpan now, AppendEntriesResponse response)
    {
        if (response.Term > Term)
        {
            BecomeFollower(now, response.Term, null);
            return;
        }

        if (_leadership is not { } leadership || response.Term != Term)
            return;
        var follower = leadership.Followers[response.From];
        follower.RecordResponse(now);
        if (response.Matched)
        {
            follower.RecordMatch(response.Match);
            MaybeCommit(now, leadership);
        }
        else if (follower.TryDecrement(response.Previous, response.Hint))
        {
            SendAppend(now, leadership, response.From, 0, TimeSpan.Zero);
        }

        if (_leadership == leadership && response.Round > 0)
            ConfirmRound(now, leadership, response.Round, response.From);
        var isBehind = (follower.Next <= LastIndex && follower.CanSendEntries) || follower.CommitSent < Commit;
        if (_leadership == leadership && response.Matched && isBehind)
            SendAppend(now, leadership, response.From, 0, TimeSpan.Zero);
        if (_leadership == leadership && leadership.IsReleasing)
            TryCompleteTransfer(now, leadership);
    }

    /// <summary>
    /// Advances the commit index to the last entry of the current term that a majority has stored. Entries from earlier
    /// terms are never committed by counting replicas (Raft paper, figure 8).
    /// </summary>
    private void MaybeCommit(TimeSpan now, LeaderState leadership)
    {
        for (var index = LastIndex; index > Commit && _log.TermAt(index) == Term; index--)
        {
            var replicas = Eligible.Count(p => p == _settings.Self || leadership.Followers[p].Match >= index);
            if (replicas < _eligibility.Majority)
                continue;
            Commit = index;
            ScheduleResend(leadership, now + _settings.ResendInterval);
            BroadcastCommit(now, leadership);
            break;
        }

        AnnounceIfReady(now, leadership);
    }

    /// <summary>
    /// Sends the commit index immediately, because followers use their committed state to report the leader and to
    /// serve reads while there is none.
    /// </summary>
    private void BroadcastCommit(TimeSpan now, LeaderState leadership)
    {
        foreach (var (peer, follower) in leadership.Followers)
        {
            if (leadership.IsRecentlyActive(peer, now) && follower.CommitSent < Commit)
                SendAppend(now, leadership, peer, 0, TimeSpan.Zero);
        }
    }

    private void ResendAll(TimeSpan now, LeaderState leadership)
    {
        leadership.ResendAt = TimeSpan.MaxValue;
        if (!leadership.IsAnnounced)
            ScheduleResend(leadership, now + _settings.ResendInterval);
        foreach (var (peer, follower) in leadership.Followers)
        {
            if (!leadership.IsRecentlyActive(peer, now))
                continue;
            if (follower.Match < LastIndex)
            {
                ScheduleResend(leadership, now + _settings.ResendInterval);
                if (now - follower.SentAt < _settings.ResendInterval)
                    continue;
                follower.BecomeProbe();
                SendAppend(now, leadership, peer, 0, TimeSpan.Zero);
            }
            else if (follower.CommitSent < Commit)
            {
                SendAppend(now, leadership, peer, 0, TimeSpan.Zero);
            }
        }
    }

    private static void ScheduleResend(LeaderState leadership, TimeSpan at) =>
        leadership.ResendAt = at < leadership.ResendAt ? at : leadership.ResendAt;
}
