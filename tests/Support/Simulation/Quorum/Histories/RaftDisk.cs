using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>A simulated disk: the state of a peer that survives a crash.</summary>
internal sealed class RaftDisk
{
    public HardState? HardState { get; private set; }

    public Snapshot? Snapshot { get; private set; }

    public List<LogEntry> Entries { get; } = [];

    public RestoredState Restore() => new(HardState, Snapshot, [.. Entries]);

    public long? TermAt(long index)
    {
        if (index == (Snapshot?.Index ?? 0))
            return Snapshot?.Term ?? 0;
        return Entries.Find(e => e.Index == index)?.Term;
    }

    public void Store(Ready ready)
    {
        HardState = ready.HardState ?? HardState;
        if (ready.TruncateFrom is { } cut)
            Entries.RemoveAll(e => e.Index >= cut);
        Store(ready.Snapshot);
        Entries.AddRange(ready.Entries);
    }

    /// <summary>
    /// Simulates a crash during a disk write, which persists nothing, only the Raft hard state, or a prefix of the log
    /// entries as well.
    /// </summary>
    public void Tear(Ready ready, SeededRandom dice)
    {
        if (dice.NextBool(0.3))
            return;
        HardState = ready.HardState ?? HardState;
        if (dice.NextBool(0.2))
            return;
        if (ready.TruncateFrom is { } cut)
            Entries.RemoveAll(e => e.Index >= cut);
        Store(ready.Snapshot);
        Entries.AddRange(ready.Entries.Take(dice.Next(ready.Entries.Count + 1)));
    }

    private void Store(Snapshot? snapshot)
    {
        if (snapshot is null)
            return;
        Snapshot = snapshot;
        Entries.RemoveAll(e => e.Index <= snapshot.Index);
    }
}
