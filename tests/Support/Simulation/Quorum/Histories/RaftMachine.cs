using System.Text;
using AspireElection.Stores.Quorum.Protocol;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>The simulated state machine: a hash over all applied entries, with writes, reads and snapshots.</summary>
internal sealed class RaftMachine(RaftHistory history, RaftNode node)
{
    private readonly Dictionary<long, long> _writes = [];
    private readonly Dictionary<long, (long MinIndex, long ReadIndex)> _reads = [];
    private long _written;
    private int _entriesSinceSnapshot;

    public long Applied { get; private set; }

    /// <summary>A hash of all Raft log entries applied so far.</summary>
    public ulong State { get; private set; } = 1;

    public void Restart(Snapshot? snapshot)
    {
        Applied = snapshot?.Index ?? 0;
        State = snapshot is null ? 1 : BitConverter.ToUInt64(snapshot.Data);
        if (snapshot is not null)
            history.Check.OnRestored(node, Applied, State);
    }

    public void Apply(LogEntry entry)
    {
        if (entry.Index != Applied + 1)
            throw new RaftFailure(
                "AppliedInOrder", $"{node.Plan.Id} applies index {entry.Index} after index {Applied}");
        Applied = entry.Index;
        State = (State ^ (ulong)entry.Term ^ ((ulong)entry.Kind << 60)) * 1099511628211;
        foreach (var octet in entry.Data)
            State = (State ^ octet) * 1099511628211;
        _entriesSinceSnapshot++;
        history.Check.OnApplied(node, entry, State);
        if (_writes.Remove(entry.Index, out var term) && term == entry.Term)
            history.Check.OnAcknowledged(entry);
    }

    public void Write(TimeSpan now)
    {
        // Write even outside the trust window: writes by a deposed leader must be harmless.
        if (!node.Raft.IsLeader)
            return;
        var proposal = node.Raft.Propose(now, node.Raft.Term, Encoding.UTF8.GetBytes($"{node.Plan.Id}{++_written}"));
        if (proposal.IsAccepted)
            _writes[proposal.Index] = node.Raft.Term;
        // Start a read, which must observe every write acknowledged so far.
        var round = node.Raft.SendHeartbeat(now, node.Raft.Term, TimeSpan.Zero);
        if (round != 0)
            _reads[round] = (history.Check.LastAcknowledged, node.Raft.Commit);
    }

    public void HandleEvent(RaftEvent raftEvent)
    {
        if (raftEvent is LeadershipLost)
            _reads.Clear();
        if (raftEvent is RoundConfirmed round && _reads.Remove(round.Round, out var read))
            history.Check.CheckRead(node, read.MinIndex, read.ReadIndex);
    }

    public void CompactIfDue()
    {
        if (_entriesSinceSnapshot < history.Plan.CompactEvery)
            return;
        _entriesSinceSnapshot = 0;
        node.Raft.Compact(Applied, BitConverter.GetBytes(State));
    }
}
