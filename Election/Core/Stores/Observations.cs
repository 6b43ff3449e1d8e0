using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>
/// One watch of each seat for all who observe it in a process, and the fan-out from it to them: the first observer
/// begins it, the last one ends it. Who joins is given the newest that is known; who is slow is given the newest.
/// </summary>
/// <param name="dropped">Told the election of each sighting that a slow observer lost.</param>
/// <param name="watch">Watches a seat, once it is begun.</param>
internal sealed class Observations(Action<string>? dropped, Func<ObservedSeat, ISeatWatch> watch)
{
    /// <summary>Sightings that wait for a slow observer.</summary>
    public const int Kept = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ObservedSeat> _seats = new(StringComparer.Ordinal);

    /// <summary>What slow observers lose is counted in the telemetry of this kind of store.</summary>
    public Observations(string store, Func<ObservedSeat, ISeatWatch> watch)
        : this(election => ElectionTelemetry.SightingDropped(election, store), watch)
    {
    }

    /// <summary>Those of the seats that are observed now.</summary>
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

    /// <summary>The store is closed: every watch ends, and its observers are told why.</summary>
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
    /// Tells all who observe the seat what is newest of it. The watch is asked together with that, as with joining: so nobody
    /// is told something older after something newer, or joins between the asking and the telling.
    /// </summary>
    internal void Tell(ObservedSeat seat)
    {
        lock (_gate)
        {
            if (seat.Watch!.Newest is { } newest)
                seat.TellAll(newest);
        }
    }

    /// <summary>The watch is over; whatever ended it is told to its observers, who observe anew.</summary>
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

    /// <summary>A slow observer lost a sighting.</summary>
    internal void Dropped(string election) => dropped?.Invoke(election);

    private void Forget(ObservedSeat seat)
    {
        if (_seats.GetValueOrDefault(seat.Election) == seat)
            _seats.Remove(seat.Election);
    }
}
