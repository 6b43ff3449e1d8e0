using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// How a seat is watched for its observers: a look at the beginning, after each <see cref="Sleeper.Set"/>, and when it has been quiet for too
/// long. Whatever a look throws ends the watch and is told to its observers, who observe anew.
/// </summary>
internal abstract class SeatWatch(ObservedSeat seat, TimeProvider clock) : Turns(clock, TimeSpan.FromSeconds(1)), ISeatWatch
{
    private volatile bool _over;
    private CancellationTokenSource? _asking;

    public abstract Sighting? Newest { get; }

    protected ObservedSeat Seat => seat;

    public void Begin() => BeginTurns();

    public void End()
    {
        _over = true;
        Interrupt();
    }

    /// <summary>Listens, the first time; tells the <see cref="Seat"/> where there is news.</summary>
    /// <param name="woken">False the first time, and when nothing was heard until the instant that the last look named.</param>
    /// <returns>When to look again at the latest.</returns>
    protected abstract ValueTask<long> LookAsync(bool woken);

    protected abstract void StopListening();

    /// <summary>For a request of a look: cancelled when nobody observes any more, and by <see cref="Interrupt"/>.</summary>
    protected CancellationToken BeginRequest()
    {
        // Never disposed, because it may be cancelled in the moment in which the server answers.
        var asking = new CancellationTokenSource();
        Interlocked.Exchange(ref _asking, asking);
        return _over ? throw new OperationCanceledException() : asking.Token;
    }

    /// <summary>Wakes the watch, also where it waits for an answer.</summary>
    protected void Interrupt()
    {
        Set();
        _asking?.Cancel();
    }

    protected sealed override async ValueTask<long?> TurnAsync(bool woken)
    {
        Exception? reason = null;
        try
        {
            if (!_over)
                return await LookAsync(woken);
        }
        catch (Exception exception)
        {
            reason = exception;
        }
        finally
        {
            _asking = null;
        }

        StopListening();
        seat.End(reason);
        return null;
    }
}
