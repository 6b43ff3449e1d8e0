namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Log compaction: Raft paper, section 7.</content>
internal sealed partial class RaftState
{
    /// <summary>
    /// Replaces the log up to <paramref name="index"/> with a snapshot of the driver's state machine.
    /// </summary>
    /// <param name="index">
    /// The last entry in the snapshot. It must already have been handed to the driver as committed.
    /// </param>
    /// <param name="data">
    /// The serialized state machine, restored after a restart or on a follower (<see cref="Ready.Restores"/>).
    /// </param>
    public void Compact(long index, byte[] data)
    {
        if (index > _out.AppliedTo)
            throw new ArgumentOutOfRangeException(nameof(index), index, $"Only entries up to {_out.AppliedTo} have been applied to the state machine.");
        if (index <= _log.SnapshotIndex)
            return;
        var snapshot = new Snapshot(index, _log[index].Term, _eligibility.At(index), data);
        _log.Compact(snapshot);
        _eligibility.Compact(index);
        _out.Store(snapshot);
    }

    private void SendSnapshot(TimeSpan now, Seat seat, string peer, Progress follower)
    {
        // Snapshots are large, so they are not resent with every heartbeat.
        if (follower.SnapshotSentAt > TimeSpan.MinValue && now - follower.SnapshotSentAt < _settings.ResendPeriod * 4)
            return;
        follower.SentSnapshot(now);
        ResendBy(seat, now + (_settings.ResendPeriod * 4));
        Send(new InstallSnapshot(_settings.Self, peer, Term, _log.Snapshot!));
    }

    private void Install(TimeSpan now, InstallSnapshot install)
    {
        if (!Accept(now, install))
            return;
        var snapshot = install.Snapshot;
        if (snapshot.Index > Commit)
        {
            _log.StartFrom(snapshot);
            _eligibility.StartOver(snapshot.Eligible);
            foreach (var entry in _log.From(_log.FirstIndex))
                _eligibility.Appended(entry);
            Commit = snapshot.Index;
            _out.Restore(snapshot);
        }

        Send(new AppendAnswer(_settings.Self, install.From, Term, Matched: true, Commit, 0, 0, 0));
    }
}
