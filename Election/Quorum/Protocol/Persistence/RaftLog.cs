namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>The in-memory log entries after the snapshot. Tracks which of them are not yet persisted.</summary>
internal sealed class RaftLog
{
    private readonly List<LogEntry> _entries = [];

    public RaftLog(Snapshot? snapshot, IReadOnlyList<LogEntry> stored)
    {
        Snapshot = snapshot;
        foreach (var entry in stored)
        {
            if (entry.Index <= SnapshotIndex)
                continue;
            // The peer crashed after persisting the leader's snapshot but before removing the entries that conflict
            // with it.
            if (entry.Index != LastIndex + 1 || entry.Term < LastTerm)
                break;
            _entries.Add(entry);
        }
    }

    public Snapshot? Snapshot { get; private set; }

    public long SnapshotIndex => Snapshot?.Index ?? 0;

    public long FirstIndex => SnapshotIndex + 1;

    public long LastIndex => SnapshotIndex + _entries.Count;

    public long LastTerm => _entries.Count > 0 ? _entries[^1].Term : Snapshot?.Term ?? 0;

    /// <summary>The index from which the persisted log must be replaced; null if it is up to date.</summary>
    public long? UnstableFrom { get; private set; }

    /// <summary>Returns the term of an entry, or null if the index is beyond the log or was compacted.</summary>
    public long? TermAt(long index)
    {
        if (index == SnapshotIndex)
            return Snapshot?.Term ?? 0;
        return index > SnapshotIndex && index <= LastIndex ? this[index].Term : null;
    }

    public LogEntry this[long index] => _entries[checked((int)(index - FirstIndex))];

    /// <summary>
    /// The election restriction: whether a candidate's log is at least as up to date as this one (Raft paper, section
    /// 5.4.1).
    /// </summary>
    public bool IsUpToDate(long lastIndex, long lastTerm) =>
        lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex);

    public IReadOnlyList<LogEntry> From(long index) => From(index, int.MaxValue, int.MaxValue);

    /// <summary>
    /// Returns log entries starting at an index, within the count and byte limits. The first entry may exceed the byte
    /// limit.
    /// </summary>
    public IReadOnlyList<LogEntry> From(long index, int maxEntries, int maxBytes)
    {
        var entries = new List<LogEntry>();
        var bytes = 0L;
        for (var i = index; i <= LastIndex && entries.Count < maxEntries; i++)
        {
            bytes += this[i].Data.Length;
            if (bytes > maxBytes && entries.Count > 0)
                break;
            entries.Add(this[i]);
        }

        return entries;
    }

    public void Add(LogEntry entry)
    {
        _entries.Add(entry);
        UnstableFrom = UnstableFrom is { } unstable && unstable < entry.Index ? unstable : entry.Index;
    }

    /// <summary>Removes an entry that conflicts with the leader's log, and all entries after it.</summary>
    public void Truncate(long from)
    {
        _entries.RemoveRange(checked((int)(from - FirstIndex)), checked((int)(LastIndex - from + 1)));
        UnstableFrom = UnstableFrom is { } unstable && unstable < from ? unstable : from;
    }

    /// <summary>
    /// Replaces the entries up to the snapshot's index. Later entries are kept only if the log matches the snapshot at
    /// that index.
    /// </summary>
    public void Restore(Snapshot snapshot)
    {
        var matches = TermAt(snapshot.Index) == snapshot.Term;
        var retained = matches ? [.. From(snapshot.Index + 1)] : Array.Empty<LogEntry>();
        _entries.Clear();
        _entries.AddRange(retained);
        Snapshot = snapshot;
        UnstableFrom = snapshot.Index + 1;
    }

    /// <summary>Discards the log entries covered by a snapshot that this peer created.</summary>
    public void Compact(Snapshot snapshot)
    {
        _entries.RemoveRange(0, checked((int)(snapshot.Index - SnapshotIndex)));
        Snapshot = snapshot;
        if (UnstableFrom <= snapshot.Index)
            UnstableFrom = snapshot.Index + 1;
    }

    /// <summary>Records that all log changes were handed to the Raft loop to persist.</summary>
    public void MarkStable() => UnstableFrom = null;
}
