using System.Text;

namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// The voter configuration: the peers that may campaign and vote. An entry that adds a voter takes effect when it is
/// appended, committed or not (Raft thesis, section 4.1), and is undone if it is truncated.
/// </summary>
internal sealed class Eligibility
{
    private readonly List<(long Index, SortedSet<string> Peers)> _changes;

    public Eligibility(IEnumerable<string> initial) =>
        _changes = [(0, new SortedSet<string>(initial, StringComparer.Ordinal))];

    public IReadOnlyCollection<string> Current => _changes[^1].Peers;

    public int Majority => (Current.Count / 2) + 1;

    /// <summary>
    /// The index of the log entry that created the current voter configuration; 0 for the initial one.
    /// </summary>
    public long ChangedAt => _changes[^1].Index;

    public bool Contains(string peer) => _changes[^1].Peers.Contains(peer);

    public IReadOnlyList<string> At(long index) => [.. _changes.FindLast(c => c.Index <= index).Peers];

    public void OnAppended(LogEntry entry)
    {
        if (entry.Kind == EntryKind.Eligible)
            _changes.Add(
                (
                    entry.Index,
                    new SortedSet<string>(Current, StringComparer.Ordinal) { Encoding.UTF8.GetString(entry.Data) }));
    }

    public void TruncateFrom(long index)
    {
        while (_changes.Count > 1 && _changes[^1].Index >= index)
            _changes.RemoveAt(_changes.Count - 1);
    }

    /// <summary>Resets the voter configuration to that of a snapshot, which replaces all earlier log entries.</summary>
    public void Reset(IEnumerable<string> eligible)
    {
        _changes.Clear();
        _changes.Add((0, new SortedSet<string>(eligible, StringComparer.Ordinal)));
    }

    /// <summary>
    /// Discards voter configurations superseded at or before a snapshot's index, because the log cannot be truncated
    /// back to them.
    /// </summary>
    public void Compact(long index)
    {
        while (_changes.Count > 1 && _changes[1].Index <= index)
            _changes.RemoveAt(0);
    }
}
