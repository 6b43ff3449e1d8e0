using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>
/// Shares one watch per lease among all its observers in a process. The first observer starts the watch and the last
/// one stops it. New and slow observers always receive the latest state.
/// </summary>
/// <param name="dropped">Called with the name of the election for each sighting that a slow observer misses.</param>
/// <param name="watch">Creates the watch of a lease, without starting it.</param>
internal sealed class Observations(Action<string>? dropped, Func<ObservedSeat, ISeatWatch> watch)
{
    /// <summary>The number of sightings buffered per observer.</summary>
    public const int Kept = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ObservedSeat> _seats = new(StringComparer.Ordinal);

    /// <summary>Counts dropped sightings in the telemetry of the given kind of store.</summary>
    public Observations(string store, Func<ObservedSeat, ISeatWatch> watch)
        : this(election => ElectionTelemetry.SightingDropped(election, store), watch)
    {
    }

    /// <summary>The watches of the leases that are currently observed.</summary>
    public IReadOnlyList<ISeatWatch> Watches
    {
        get
        {
            lock (_gate)
                return [.. _seats.Values.Select(s => s.Watch!)];
        }
    }

    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        new Observation(this, election, cancellationToken);

    /// <summary>
    /// Stops all watches when the store closes, and fails their observers with <paramref name="reason"/>.
    /// </summary>
    public void Close(Exception reason)
    {
        ObservedSeat[] seats;
        lock (_gate)
            seats = [.. _seats.Values];
        foreach (var seat in seats)
        {
            End(seat, reason);
            seat.Watch!.End();
        }
    }

    /// <summary>
    /// Publishes the latest state of a lease to its observers. The state is read and published under the same lock as
    /// joining, so an observer neither receives states out of order nor misses one.
    /// </summary>
    internal void Tell(ObservedSeat seat)
    {
        lock (_gate)
        {
            if (seat.Watch!.Newest is { } newest)
                seat.TellAll(newest);
        }
    }

    /// <summary>
    /// Completes the observers of a watch that has ended, with its error if any. They must then observe again.
    /// </summary>
    internal void End(ObservedSeat seat, Exception? reason)
    {
        lock (_gate)
        {
            Forget(seat);
            seat.EndAll(reason);
        }
    }

    internal ObservedSeat Join(string election, Observation observer)
    {
        ISeatWatch? begun = null;
        ObservedSeat? seat;
        lock (_gate)
        {
            if (!_seats.TryGetValue(election, out seat))
            {
                seat = new ObservedSeat(this, election);
                seat.Watch = begun = watch(seat);
                _seats[election] = seat;
            }

            seat.Add(observer);
            if (seat.Watch!.Newest is { } newest)
                observer.Tell(newest);
        }

        begun?.Begin();
        return seat;
    }

    internal void Leave(ObservedSeat seat, Observation observer)
    {
        lock (_gate)
        {
            seat.Remove(observer);
            if (seat.IsObserved)
                return;
            Forget(seat);
        }

        seat.Watch!.End();
    }

    /// <summary>Reports that a slow observer missed a sighting.</summary>
    internal void Dropped(string election) => dropped?.Invoke(election);

    private void Forget(ObservedSeat seat)
    {
        if (_seats.GetValueOrDefault(seat.Election) == seat)
            _seats.Remove(seat.Election);
    }
}
