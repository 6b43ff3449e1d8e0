using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>A candidacy that waits for its grant.</summary>
internal sealed class SeatWaiter(Candidacy candidacy) : TaskCompletionSource<Grant>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public Candidacy Candidacy => candidacy;
}

/// <summary>Those of a process that want one seat, and when the first of them may try again.</summary>
internal sealed class SeatLine(string election, TimeProvider clock)
{
    /// <summary>How much longer each better candidate of another process gets before the next one tries.</summary>
    public static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(1);

    /// <summary>For how long a row or a lock may be kept by somebody who does not lead before people are told.</summary>
    private static readonly TimeSpan LongestBusy = TimeSpan.FromSeconds(5);

    private (string Term, long Until) _outlast = (string.Empty, 0);
    private (long Term, long Since) _free = (-1, clock.GetTimestamp());
    private TimeSpan _pause = FirstPause;
    private long? _busySince;

    public string Election => election;

    /// <summary>The best first.</summary>
    public List<SeatWaiter> Waiters { get; } = [];

    public Candidacy First => Waiters[0].Candidacy;

    /// <summary>The seat, while this process holds it.</summary>
    public HeldSeat? Seat { get; set; }

    /// <summary>The key of the lock whose end is waited for; 0 for none.</summary>
    public long Holder { get; set; }

    /// <summary>When a wait for the holder's lock ended; null if this process did not witness that.</summary>
    public long? HolderEndedAt { get; set; }

    public bool IsStuck => _busySince is { } since && clock.GetElapsedTime(since) > LongestBusy;

    public Wish Wish => new(
        First,
        First.OldestAlive(clock).Term,
        clock.GetTimestamp() >= _outlast.Until ? _outlast.Term : string.Empty,
        _free.Term,
        (int)(clock.GetElapsedTime(_free.Since) / Turn));

    /// <summary>When to try again after this refusal, unless something is heard before.</summary>
    public long NextTry(TakeAnswer answer)
    {
        _busySince = answer is TakeAnswer.Busy ? _busySince ?? clock.GetTimestamp() : null;
        switch (answer)
        {
            case TakeAnswer.Held:
                return clock.After(First.RetryPeriod);
            case TakeAnswer.BetterWait better:
                // Turns are counted anew each time that the seat becomes free.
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

    /// <summary>Soon at first, because an ending session lets go of one lock after the other; then ever later.</summary>
    public long BackOff() => clock.After(_pause = _pause * 1.5 < First.RetryPeriod ? _pause * 1.5 : First.RetryPeriod);

    /// <summary>The seat has become free.</summary>
    public void BeginAnew() => (_pause, _busySince) = (FirstPause, null);
}
