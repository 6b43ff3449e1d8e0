namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>One heartbeat round and the peers that confirmed it.</summary>
internal sealed class Round(long number, TimeSpan sentAt, TimeSpan leaseDuration)
{
    public long Number => number;

    public TimeSpan SentAt => sentAt;

    public TimeSpan LeaseDuration => leaseDuration;

    public HashSet<string> ConfirmedBy { get; } = [];
}

/// <summary>
/// The heartbeat rounds that no majority has confirmed yet. A confirmation counts only for its own round, because a
/// later round may carry a shorter lease duration.
/// </summary>
internal sealed class Rounds
{
    private const int MaxOpenRounds = 16;

    private readonly List<Round> _open = [];
    private long _lastNumber;

    public Round Open(TimeSpan now, TimeSpan leaseDuration)
    {
        if (_open.Count == MaxOpenRounds)
            _open.RemoveAt(0);
        var round = new Round(++_lastNumber, now, leaseDuration);
        _open.Add(round);
        return round;
    }

    /// <summary>
    /// Records a peer's confirmation of a heartbeat round. Returns null if the round is already complete or was
    /// evicted.
    /// </summary>
    public Round? Confirm(long number, string from)
    {
        var round = _open.Find(r => r.Number == number);
        round?.ConfirmedBy.Add(from);
        return round;
    }

    public void Complete(Round round) => _open.Remove(round);

    public void Clear() => _open.Clear();
}
