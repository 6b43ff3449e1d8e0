namespace AspireElection;

/// <summary>An observed lease, which connects its watch to its observers.</summary>
internal sealed class ObservedSeat(Observations observations, string election)
{
    // A copy-on-write array is enough, because most elections have a single observer.
    private Observation[] _observers = [];

    public string Election => election;

    public ISeatWatch? Watch { get; set; }

    public bool IsObserved => _observers.Length > 0;

    /// <summary>Called by the watch when it has a newer state.</summary>
    public void Tell() => observations.Tell(this);

    /// <summary>Called by the watch when it ends, with the error if it failed.</summary>
    public void End(Exception? reason) => observations.End(this, reason);

    public void Add(Observation observer) => _observers = [.. _observers, observer];

    public void Remove(Observation observer) => _observers = [.. _observers.Where(o => o != observer)];

    public void TellAll(Sighting sighting)
    {
        foreach (var observer in _observers)
            observer.Tell(sighting);
    }

    public void EndAll(Exception? reason)
    {
        foreach (var observer in _observers)
            observer.End(reason);
    }
}
