using AspireElection.Stores.Quorum.Wire;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <summary>
/// The members of one election as known to one peer. Peers exchange their tables; when two rows describe the same
/// member, the later heartbeat wins, and a tombstone wins a tie.
/// </summary>
internal sealed class MemberTable(string election, TimeProvider clock)
{
    /// <summary>
    /// The maximum number of rows in the member table. More than this indicates an error, and further members are not
    /// listed.
    /// </summary>
    private const int MaxRows = 10_000;

    /// <summary>How long the tombstone of a departed member is kept. Every live peer has received it by then.</summary>
    private static readonly TimeSpan TombstoneRetention = TimeSpan.FromMinutes(10);

    /// <summary>
    /// A tombstone for an unknown member is accepted only if its last heartbeat is more recent than this. Otherwise
    /// peers whose tombstones expire at different times would pass it back and forth forever.
    /// </summary>
    private static readonly TimeSpan MaxTombstoneAge = TombstoneRetention * 2;

    private readonly Lock _gate = new();
    private readonly Dictionary<CandidateId, (MemberRow Row, long UpdatedAt)> _rows = [];

    /// <summary>Records a heartbeat from a member in this peer's process.</summary>
    public void RecordHeartbeat(Member self)
    {
        lock (_gate)
        {
            var now = clock.GetUtcNow();
            var known = _rows.TryGetValue(self.Id, out var before) ? before.Row : null;
            // A later heartbeat must win even if the clock was set back.
            var at = known is not null && known.Member.LastHeartbeat >= now
                ? known.Member.LastHeartbeat.AddTicks(10)
                : now;
            Put(new MemberRow(
                self with { Joined = known is { IsTombstone: false } ? known.Member.Joined : at, LastHeartbeat = at },
                IsTombstone: false));
        }
    }

    public void Leave(CandidateId id)
    {
        lock (_gate)
        {
            if (_rows.TryGetValue(id, out var known))
                Put(known.Row with { IsTombstone = true });
        }
    }

    public int RemoveStale(TimeSpan nodeTimeout)
    {
        lock (_gate)
        {
            var oldest = clock.GetTimestamp() - nodeTimeout.ToTicksOf(clock);
            var stale = _rows.Values.Where(r => !r.Row.IsTombstone && r.UpdatedAt < oldest).Select(r => r.Row).ToList();
            foreach (var row in stale)
                Put(row with { IsTombstone = true });
            return stale.Count;
        }
    }

    public void Merge(IEnumerable<MemberRow> rows)
    {
        lock (_gate)
        {
            foreach (var row in rows)
            {
                if (!_rows.TryGetValue(row.Member.Id, out var known)
                    ? !row.IsTombstone || (clock.GetUtcNow() - row.Member.LastHeartbeat).Duration() < MaxTombstoneAge
                    : row.Member.LastHeartbeat > known.Row.Member.LastHeartbeat ||
                    (row.Member.LastHeartbeat == known.Row.Member.LastHeartbeat && row.IsTombstone &&
                        !known.Row.IsTombstone))
                {
                    Put(row);
                }
            }
        }
    }

    /// <summary>Returns all rows of the member table, including tombstones that have not expired.</summary>
    public IReadOnlyList<MemberRow> Rows()
    {
        lock (_gate)
        {
            var cutoff = clock.GetTimestamp() - TombstoneRetention.ToTicksOf(clock);
            foreach (var id in _rows.Where(r => r.Value.Row.IsTombstone && r.Value.UpdatedAt < cutoff)
                .Select(r => r.Key)
                .ToList())
                _rows.Remove(id);
            return [.. _rows.Values.Select(r => r.Row)];
        }
    }

    public IReadOnlyList<Member> List()
    {
        lock (_gate)
        {
            return _rows.Values.Where(r => !r.Row.IsTombstone).Select(r => r.Row.Member).Ranked();
        }
    }

    public byte[] ToBytes() => Bytes.Write(w => w.WriteList(Rows(), row => row.Write(w)));

    /// <summary>Merges a member table received from another peer. Returns false if the bytes are malformed.</summary>
    public bool TryMerge(byte[] bytes)
    {
        if (Bytes.TryRead(bytes, r => r.ReadList(() => MemberRow.Read(r, election))) is not { } rows)
            return false;
        Merge(rows);
        return true;
    }

    private void Put(MemberRow row)
    {
        if (_rows.Count < MaxRows || _rows.ContainsKey(row.Member.Id))
            _rows[row.Member.Id] = (row, clock.GetTimestamp());
    }
}
