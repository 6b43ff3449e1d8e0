namespace AspireElection.Stores.Redis;

/// <summary>Caches the members of one election for all candidates of this process.</summary>
/// <remarks>
/// With up to <see cref="HeadSize"/> members, every heartbeat response lists all of them. With more, it lists only the
/// highest-ranked members, the leader and the caller, which are the only ones that affect decisions. The rest are
/// refreshed by requesting the full list once every (members / <see cref="HeadSize"/>) heartbeats. A node therefore
/// receives about twice <see cref="HeadSize"/> rows per heartbeat on average, regardless of the number of members.
/// </remarks>
internal sealed class Roster
{
    /// <summary>The number of highest-ranked members in a heartbeat response.</summary>
    public const int HeadSize = 128;

    private readonly Lock _lock = new();
    private Dictionary<CandidateId, Member> _rows = [];
    private int _count;
    private int _rowBudget;
    private bool _isRefreshing;

    /// <summary>
    /// Returns whether the next heartbeat should request all members. If it does, the caller must call
    /// <see cref="EndRefresh"/> afterward.
    /// </summary>
    public bool TryStartRefresh()
    {
        lock (_lock)
        {
            _rowBudget += HeadSize;
            if (_isRefreshing || _rowBudget < _count)
                return false;
            _rowBudget = 0;
            return _isRefreshing = true;
        }
    }

    /// <summary>
    /// Whether the member cache can be discarded: no refresh is in progress, and all members fit in one heartbeat
    /// response.
    /// </summary>
    public bool IsRedundant
    {
        get
        {
            lock (_lock)
                return !_isRefreshing && _count <= HeadSize;
        }
    }

    /// <summary>Ends a request for all members, whether or not it succeeded.</summary>
    public void EndRefresh()
    {
        lock (_lock)
            _isRefreshing = false;
    }

    /// <summary>
    /// Makes the next heartbeat request all members, because a removed member may rank too low for a partial response
    /// to reveal its removal.
    /// </summary>
    public void Invalidate()
    {
        lock (_lock)
            _rowBudget = _count;
    }

    public void Remove(CandidateId id)
    {
        lock (_lock)
            _rows.Remove(id);
    }

    /// <summary>Applies a heartbeat response that lists all members.</summary>
    public IReadOnlyList<Member> ReplaceAll(IReadOnlyList<Member> rows, int count)
    {
        lock (_lock)
            return Merge(rows, count, new Dictionary<CandidateId, Member>(count));
    }

    /// <summary>Applies a partial heartbeat response, and returns all known members.</summary>
    /// <param name="rows">The highest-ranked members in rank order, followed by other members.</param>
    /// <param name="count">The total number of members.</param>
    /// <param name="headCount">How many of the rows are the highest-ranked members.</param>
    /// <param name="includesAllRanked">Whether the rows include every member that has a rank.</param>
    public IReadOnlyList<Member> MergeHead(IReadOnlyList<Member> rows, int count, int headCount, bool includesAllRanked)
    {
        lock (_lock)
        {
            // A cached member that belongs among the highest-ranked members but is missing from the response has left.
            // Remove it, or a leader might yield to it.
            var received = rows.Select(r => r.Id).ToHashSet();
            var last = headCount > 0 ? rows[headCount - 1] : null;
            foreach (var row in _rows.Values.Where(r => r.Role != Role.Observer && !received.Contains(r.Id)).ToList())
            {
                if (includesAllRanked ||
                    (last is not null && Rank.Compare(row.Priority, row.Id, last.Priority, last.Id) < 0))
                    _rows.Remove(row.Id);
            }

            return Merge(rows, count, _rows);
        }
    }

    private Member[] Merge(IReadOnlyList<Member> rows, int count, Dictionary<CandidateId, Member> known)
    {
        _count = count;
        foreach (var row in rows)
            known[row.Id] = _rows.TryGetValue(row.Id, out var cached) && IsOutOfOrder(row, cached) ? cached : row;
        _rows = known;
        return known.Values.Ranked();
    }

    /// <summary>
    /// Detects a member row from a delayed heartbeat response, since the responses to several candidates of this
    /// process can arrive in any order. A row that is older than the cached one by more than the request timeout
    /// instead means that the server's clock was set back.
    /// </summary>
    private static bool IsOutOfOrder(Member row, Member cached) =>
        cached.LastHeartbeat > row.LastHeartbeat && cached.LastHeartbeat - row.LastHeartbeat < RequestTimeout.Max;
}
