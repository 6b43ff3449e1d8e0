namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Log replication on the leader: Raft paper, sections 5.3 and 5.4.2.</content>
internal sealed partial class RaftState
{
    private Proposal Propose(TimeSpan now, long term, EntryKind kind, byte[] data)
    {
        if (!Leads || Term != term)
            return Refusal.NotLeader;
        if (LastIndex - Commit >= _settings.MostUncommitted)
            return Refusal.Busy;
        var seat = _seat!;
        AddOwn(kind, data);
        var index = LastIndex;
        SendAll(now, seat);
        Committed(now, seat);
        return new Proposal(index, Refusal.None);
    }

    private void AddOwn(EntryKind kind, byte[] data) => Add(new LogEntry(LastIndex + 1, Term, kind, data));

    private void Add(LogEntry entry)
    {
        _log.Add(entry);
        _eligibility.Appended(entry);
    }

    /// <summary>
    /// Sends new entries to all reachable followers. These messages carry no lease; otherwise writes and resends would
    /// keep alive a leader that no longer renews.
    /// </summary>
    private void SendAll(TimeSpan now, Seat seat)
    {
        foreach (var peer in Others(_settings.Peers))
        {
            if (seat.IsInReach(peer, now))
                SendAppend(now, seat, peer, 0, TimeSpan.Zero);
        }
    }

    private void SendAppend(TimeSpan now, Seat seat, string peer, long round, TimeSpan lease)
    {
        var follower = seat.Followers[peer];
        var sends = seat.IsInReach(peer, now);
        var previous = follower.Next - 1;
        if (_log.TermAt(previous) is not { } previousTerm)
        {
            if (sends)
                SendSnapshot(now, seat, peer, follower);
            if (round == 0)
                return;
            // The follower can still confirm the lease, through a heartbeat at index 0, which every log matches.
            previous = 0;
            previousTerm = 0;
            sends = false;
        }

        var entries = sends && follower.TakesEntries
            ? _log.From(follower.Next, _settings.MostEntries, _settings.MostBytes)
            : [];
        // This message cannot advance the follower's commit index beyond the entries that it carries.
        var tells = Math.Min(Commit, previous + entries.Count);
        if (round == 0 && entries.Count == 0 && tells <= follower.CommitSent)
            return;
        follower.Sent(now, entries.Count, tells);
        if (entries.Count > 0)
            ResendBy(seat, now + _settings.ResendPeriod);
        var line = lease > TimeSpan.Zero ? Line : [];
        Send(new Append(_settings.Self, peer, Term, previous, previousTerm, entries, Commit, round, lease, line));
    }

    private void TakeAnswer(TimeSpan now, AppendAnswer answer)
    {
        if (answer.Term > Term)
        {
            BecomeFollower(now, answer.Term, null);
            return;
        }

        if (_seat is not { } seat || answer.Term != Term)
            return;
        var follower = seat.Followers[answer.From];
        follower.Heard(now);
        if (answer.Matched)
        {
            follower.Matched(answer.Match);
            Committed(now, seat);
        }
        else if (follower.Rejected(answer.Previous, answer.Hint))
        {
            SendAppend(now, seat, answer.From, 0, TimeSpan.Zero);
        }

        if (_seat == seat && answer.Round > 0)
            Confirm(now, seat, answer.Round, answer.From);
        var isBehind = (follower.Next <= LastIndex && follower.TakesEntries) || follower.CommitSent < Commit;
        if (_seat == seat && answer.Matched && isBehind)
            SendAppend(now, seat, answer.From, 0, TimeSpan.Zero);
        if (_seat == seat && seat.Releasing)
            TryHandOver(now, seat);
    }

    /// <summary>
    /// Advances the commit index to the last entry of the current term that a majority has stored. Entries from earlier
    /// terms are never committed by counting replicas (Raft paper, figure 8).
    /// </summary>
    private void Committed(TimeSpan now, Seat seat)
    {
        for (var index = LastIndex; index > Commit && _log.TermAt(index) == Term; index--)
        {
            var have = Eligible.Count(p => p == _settings.Self || seat.Followers[p].Match >= index);
            if (have < _eligibility.Majority)
                continue;
            Commit = index;
            ResendBy(seat, now + _settings.ResendPeriod);
            TellCommit(now, seat);
            break;
        }

        Announce(now, seat);
    }

    /// <summary>
    /// Sends the commit index immediately, because followers use their committed state to report the leader and to
    /// serve reads while there is none.
    /// </summary>
    private void TellCommit(TimeSpan now, Seat seat)
    {
        foreach (var (peer, follower) in seat.Followers)
        {
            if (seat.IsInReach(peer, now) && follower.CommitSent < Commit)
                SendAppend(now, seat, peer, 0, TimeSpan.Zero);
        }
    }

    private void ResendAll(TimeSpan now, Seat seat)
    {
        seat.ResendAt = TimeSpan.MaxValue;
        if (!seat.Announced)
            ResendBy(seat, now + _settings.ResendPeriod);
        foreach (var (peer, follower) in seat.Followers)
        {
            if (!seat.IsInReach(peer, now))
                continue;
            if (follower.Match < LastIndex)
            {
                ResendBy(seat, now + _settings.ResendPeriod);
                if (now - follower.SentAt < _settings.ResendPeriod)
                    continue;
                follower.StartAgain();
                SendAppend(now, seat, peer, 0, TimeSpan.Zero);
            }
            else if (follower.CommitSent < Commit)
            {
                SendAppend(now, seat, peer, 0, TimeSpan.Zero);
            }
        }
    }

    private static void ResendBy(Seat seat, TimeSpan at) => seat.ResendAt = at < seat.ResendAt ? at : seat.ResendAt;
}
