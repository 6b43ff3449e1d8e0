using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>A candidacy that is waiting for its grant.</summary>
internal sealed class SeatWaiter(Candidacy candidacy) : TaskCompletionSource<Grant>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public Candidacy Candidacy => candidacy;
}

/// <summary>
/// The candidates of this process that are waiting for one lease, and the time at which the first of them may retry.
/// </summary>
internal sealed class SeatLine(string election, TimeProvider clock)
{
    /// <summary>
    /// The head start that each higher-ranked candidate in another process gets before the next candidate tries.
    /// </summary>
    public static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// How long a session that does not lead may lock the row or hold the advisory lock before an error is reported.
    /// </summary>
    private static readonly TimeSpan LongestBusy = TimeSpan.FromSeconds(5);

    private (string Term, long Until) _outlast = (string.Empty, 0);
    private (long Term, long Since) _free = (-1, clock.GetTimestamp());
    private TimeSpan _pause = FirstPause;
    private long? _busySince;

    public string Election => election;

    /// <summary>The waiting candidates, highest rank first.</summary>
    public List<SeatWaiter> Waiters { get; } = [];

    public Candidacy First => Waiters[0].Candidacy;

    /// <summary>The lease while this process holds it; otherwise null.</summary>
    public HeldSeat? Seat { get; set; }

    /// <summary>The key of the holder lock that this queue is waiting for, or 0 if there is none.</summary>
    public long Holder { get; set; }

    /// <summary>
    /// The timestamp at which a wait for the holder's lock ended, or null if this process did not observe that.
    /// </summary>
    public long? HolderEndedAt { get; set; }

    public bool IsStuck => _busySince is { } since && clock.GetElapsedTime(since) > LongestBusy;

    public Wish Wish => new(
        First,
        First.OldestAlive(clock).Term,
        clock.GetTimestamp() >= _outlast.Until ? _outlast.Term : string.Empty,
        _free.Term,
        (int)(clock.GetElapsedTime(_free.Since) / Turn));

    /// <summary>Returns when to retry after a failed attempt, unless a notification arrives sooner.</summary>
    public long NextTry(TakeAnswer answer)
    {
        _busySince = answer is TakeAnswer.Busy ? _busySince ?? clock.GetTimestamp() : null;
        switch (answer)
        {
            case TakeAnswer.Held:
                return clock.After(First.RetryPeriod);
            case TakeAnswer.BetterWait better:
                // The head starts are counted again from zero each time the lease becomes free.
                if (_free.Term != better.Freed)
                    _free = (better.Freed, clock.GetTimestamp());
                return _free.Since + (Turn * better.Count).ToTicksOf(clock);
            case TakeAnswer.Outlast last:
                // Each response is an upper bound for the same lease, so a later attempt must not extend the wait.
                _outlast = (last.Term, Math.Min(clock.After(last.Left), _outlast.Term == last.Term ? _outlast.Until : long.MaxValue));
                return _outlast.Until;
            case TakeAnswer.Forgotten:
                return First.OldestAlive(clock).Until;
            default:
                return BackOff();
        }
    }

    /// <summary>
    /// Returns the time of the next retry, with exponential backoff. The first delays are short, because a terminating
    /// session releases its locks one at a time.
    /// </summary>
    public long BackOff() => clock.After(_pause = _pause * 1.5 < First.RetryPeriod ? _pause * 1.5 : First.RetryPeriod);

    /// <summary>Resets the backoff after the lease has become free.</summary>
    public void BeginAnew() => (_pause, _busySince) = (FirstPause, null);
}
