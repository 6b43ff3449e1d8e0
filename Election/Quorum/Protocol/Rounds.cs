namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>One heartbeat round and the peers that confirmed it.</summary>
internal sealed class Round(long number, TimeSpan sentAt, TimeSpan lease)
{
    public long Number => number;

    public TimeSpan SentAt => sentAt;

    public TimeSpan Lease => lease;

    public HashSet<string> Confirmed { get; } = [];
}

/// <summary>
/// The heartbeat rounds that no majority has confirmed yet. A confirmation counts only for its own round, because a
/// later round may carry a shorter lease duration.
/// </summary>
internal sealed class Rounds
{
    private const int MostOpen = 16;

    private readonly List<Round> _open = [];
    private long _last;

    public Round Open(TimeSpan now, TimeSpan lease)
    {
        if (_open.Count == MostOpen)
            _open.RemoveAt(0);
        var round = new Round(++_last, now, lease);
        _open.Add(round);
        return round;
    }

    /// <summary>Records a confirmation. Returns null if the round is already complete or was evicted.</summary>
    public Round? Confirm(long number, string from)
    {
        var round = _open.Find(r => r.Number == number);
        round?.Confirmed.Add(from);
        return round;
    }

    public void Settle(Round round) => _open.Remove(round);

    public void Clear() => _open.Clear();
}
