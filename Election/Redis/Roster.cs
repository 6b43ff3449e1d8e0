namespace AspireElection.Stores.Redis;

/// <summary>Caches the members of one election for all candidates of this process.</summary>
/// <remarks>
/// With up to <see cref="Head"/> members, every heartbeat response lists all of them. With more, it lists only the
/// highest-ranked members, the leader and the caller, which are the only ones that affect decisions. The rest are
/// refreshed by requesting the full list once every (members / <see cref="Head"/>) heartbeats. A node therefore
/// receives about twice <see cref="Head"/> rows per heartbeat on average, regardless of the number of members.
/// </remarks>
internal sealed class Roster
{
    /// <summary>The number of highest-ranked members in a heartbeat response.</summary>
    public const int Head = 128;

    private readonly Lock _gate = new();
    private Dictionary<CandidateId, Member> _rows = [];
    private int _count;
    private int _saved;
    private bool _asking;

    /// <summary>
    /// Returns whether the next heartbeat should request all members. If it does, the caller must call
    /// <see cref="WasAsked"/> afterward.
    /// </summary>
    public bool WantsAll()
    {
        lock (_gate)
        {
            _saved += Head;
            if (_asking || _saved < _count)
                return false;
            _saved = 0;
            return _asking = true;
        }
    }

    /// <summary>
    /// Whether the cache can be discarded: no refresh is in progress, and all members fit in one response.
    /// </summary>
    public bool IsNeedless
    {
        get
        {
            lock (_gate)
                return !_asking && _count <= Head;
        }
    }

    /// <summary>Ends a request for all members, whether or not it succeeded.</summary>
    public void WasAsked()
    {
        lock (_gate)
            _asking = false;
    }

    /// <summary>
    /// Makes the next heartbeat request all members, because one outside the head may have been removed.
    /// </summary>
    public void IsOld()
    {
        lock (_gate)
            _saved = _count;
    }

    public void Left(CandidateId id)
    {
        lock (_gate)
            _rows.Remove(id);
    }

    /// <summary>Applies a heartbeat response that lists all members.</summary>
    public IReadOnlyList<Member> Hear(IReadOnlyList<Member> rows, int count)
    {
        lock (_gate)
            return Keep(rows, count, new Dictionary<CandidateId, Member>(count));
    }

    /// <summary>Applies a partial heartbeat response, and returns all known members.</summary>
    /// <param name="rows">The highest-ranked members in rank order, followed by other members.</param>
    /// <param name="count">The total number of members.</param>
    /// <param name="first">How many of the rows are the highest-ranked members.</param>
    /// <param name="areAll">Whether the rows include every member that has a rank.</param>
    public IReadOnlyList<Member> HearFirst(IReadOnlyList<Member> rows, int count, int first, bool areAll)
    {
        lock (_gate)
        {
            // A cached member that ranks within the head but is missing from it has left. Remove it, or a leader might
            // yield to it.
            var here = rows.Select(r => r.Id).ToHashSet();
            var last = first > 0 ? rows[first - 1] : null;
            foreach (var row in _rows.Values.Where(r => r.Role != Role.Observer && !here.Contains(r.Id)).ToList())
            {
                if (areAll || (last is not null && Rank.Compare(row.Priority, row.Id, last.Priority, last.Id) < 0))
                    _rows.Remove(row.Id);
            }

            return Keep(rows, count, _rows);
        }
    }

    private Member[] Keep(IReadOnlyList<Member> rows, int count, Dictionary<CandidateId, Member> known)
    {
        _count = count;
        foreach (var row in rows)
            known[row.Id] = _rows.TryGetValue(row.Id, out var before) && IsOvertaken(row, before) ? before : row;
        _rows = known;
        return known.Values.Ranked();
    }

    /// <summary>
    /// Detects a row from a delayed response, since the responses to several candidates of this process can arrive in
    /// any order. A row that is older than the request timeout instead means that the server's clock was set back.
    /// </summary>
    private static bool IsOvertaken(Member row, Member before) =>
        before.LastHeartbeat > row.LastHeartbeat && before.LastHeartbeat - row.LastHeartbeat < RequestBound.Longest;
}
