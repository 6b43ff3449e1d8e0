using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The candidates of this process that are waiting for one lease, and the time at which the first of them may retry.
/// </summary>
internal sealed class LeaseQueue(string election, TimeProvider clock)
{
    /// <summary>
    /// The head start that each higher-ranked candidate in another process gets before the next candidate tries.
    /// </summary>
    public static readonly TimeSpan PrioritySlot = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// How long a session that does not lead may lock the lease row or hold the advisory lock before an error is
    /// reported.
    /// </summary>
    private static readonly TimeSpan MaxBusyDuration = TimeSpan.FromSeconds(5);

    private (string Term, long Until) _awaitedExpiry = (string.Empty, 0);
    private (long Term, long Since) _seenFree = (-1, clock.GetTimestamp());
    private TimeSpan _backoff = InitialBackoff;
    private long? _busySince;

    public string Election => election;

    /// <summary>The waiting candidates, highest rank first.</summary>
    public List<WaitingCandidate> Waiters { get; } = [];

    public Candidacy First => Waiters[0].Candidacy;

    /// <summary>The lease while this process holds it; otherwise null.</summary>
    public HeldLease? Lease { get; set; }

    /// <summary>
    /// The key of the lease holder's advisory lock that this queue is waiting for, or 0 if there is none.
    /// </summary>
    public long Holder { get; set; }

    /// <summary>
    /// The timestamp at which a wait for the holder's lock ended, or null if this process did not observe that.
    /// </summary>
    public long? HolderEndedAt { get; set; }

    public bool IsStuck => _busySince is { } since && clock.GetElapsedTime(since) > MaxBusyDuration;

    /// <summary>The term for whose expiry this queue has waited most recently. Empty if there is none.</summary>
    public string AwaitedTerm => _awaitedExpiry.Term;

    public AcquireRequest Request => new(
        First,
        First.OldestAlive(clock).Term,
        clock.GetTimestamp() >= _awaitedExpiry.Until ? _awaitedExpiry.Term : string.Empty,
        _seenFree.Term,
        (int)(clock.GetElapsedTime(_seenFree.Since) / PrioritySlot));

    /// <summary>
    /// Returns when to retry after a failed attempt to acquire the lease, unless a notification arrives sooner.
    /// </summary>
    public long GetNextAttemptAt(AcquireResult result)
    {
        _busySince = result is AcquireResult.Busy ? _busySince ?? clock.GetTimestamp() : null;
        switch (result)
        {
            case AcquireResult.Held:
                return clock.After(First.RetryPeriod);
            case AcquireResult.Outranked outranked:
                // The head starts of higher-ranked candidates are counted again from zero each time the lease becomes
                // free.
                if (_seenFree.Term != outranked.LastTerm)
                    _seenFree = (outranked.LastTerm, clock.GetTimestamp());
                return _seenFree.Since + (PrioritySlot * outranked.Count).ToTicksOf(clock);
            case AcquireResult.Unexpired unexpired:
                return AwaitExpiry(unexpired);
            case AcquireResult.TermLost:
                return First.OldestAlive(clock).Until;
            default:
                return BackOff();
        }
    }

    /// <summary>
    /// Returns the time of the next retry, with exponential backoff. The first delays are short, because a terminating
    /// session releases its locks one at a time.
    /// </summary>
    public long BackOff() =>
        clock.After(_backoff = _backoff * 1.5 < First.RetryPeriod ? _backoff * 1.5 : First.RetryPeriod);

    /// <summary>Resets the backoff after the lease has become free.</summary>
    public void ResetBackoff() => (_backoff, _busySince) = (InitialBackoff, null);

    private long AwaitExpiry(AcquireResult.Unexpired unexpired)
    {
        // Each response gives an upper bound for the same lease's expiry, so a later attempt must not extend the wait.
        var earlierBound = _awaitedExpiry.Term == unexpired.Term ? _awaitedExpiry.Until : long.MaxValue;
        _awaitedExpiry = (unexpired.Term, Math.Min(earlierBound, clock.After(unexpired.MaxRemaining)));
        // The lease may be vacated in the meantime, and that notification can be lost.
        var delay = unexpired.Remaining < First.RetryPeriod ? unexpired.Remaining : First.RetryPeriod;
        return Math.Min(_awaitedExpiry.Until, clock.After(delay));
    }
}
