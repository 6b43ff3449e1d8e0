namespace AspireElection.Stores.Quorum.Protocol;

/// <content>Log compaction: Raft paper, section 7.</content>
internal sealed partial class RaftState
{
    /// <summary>
    /// Replaces the log up to <paramref name="index"/> with a snapshot of the replicated state machine.
    /// </summary>
    /// <param name="index">
    /// The last log entry in the snapshot. It must already have been handed to the caller as committed.
    /// </param>
    /// <param name="data">
    /// The serialized state machine, restored after a restart or on a follower (<see cref="Ready.RestoresSnapshot"/>).
    /// </param>
    public void Compact(long index, byte[] data)
    {
        if (index > _outbox.AppliedIndex)
            throw new ArgumentOutOfRangeException(
                nameof(index),
                index,
                $"Only entries up to {_outbox.AppliedIndex} have been applied to the state machine.");
        if (index <= _log.SnapshotIndex)
            return;
        var snapshot = new Snapshot(index, _log[index].Term, _eligibility.At(index), data);
        _log.Compact(snapshot);
        _eligibility.Compact(index);
        _outbox.Store(snapshot);
    }

    private void SendSnapshot(TimeSpan now, LeaderState leadership, string peer, Progress follower)
    {
        // Snapshots are large, so they are not resent with every heartbeat.
        if (follower.SnapshotSentAt > TimeSpan.MinValue && now - follower.SnapshotSentAt < _settings.ResendInterval * 4)
            return;
        follower.RecordSnapshotSent(now);
        ScheduleResend(leadership, now + (_settings.ResendInterval * 4));
        Send(new InstallSnapshot(_settings.Self, peer, Term, _log.Snapshot!));
    }

    private void HandleInstallSnapshot(TimeSpan now, InstallSnapshot install)
    {
        if (!AcceptLeader(now, install))
            return;
        var snapshot = install.Snapshot;
        if (snapshot.Index > Commit)
        {
            _log.Restore(snapshot);
            _eligibility.Reset(snapshot.Eligible);
            foreach (var entry in _log.From(_log.FirstIndex))
                _eligibility.OnAppended(entry);
            Commit = snapshot.Index;
            _outbox.Restore(snapshot);
        }

        Send(new AppendEntriesResponse(_settings.Self, install.From, Term, Matched: true, Commit, 0, 0, 0));
    }
}
