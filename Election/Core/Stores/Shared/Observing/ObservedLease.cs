namespace AspireElection;

/// <summary>An observed lease, which connects its watch to its observers.</summary>
internal sealed class ObservedLease(Observations observations, string election)
{
    // A copy-on-write array is enough, because most elections have a single observer.
    private Observation[] _observers = [];

    public string Election => election;

    public ILeaseWatch? Watch { get; set; }

    public bool IsObserved => _observers.Length > 0;

    public bool HasSeveralObservers => _observers.Length > 1;

    /// <summary>Called by the lease watch when it has a newer state of the lease.</summary>
    public void Publish() => observations.Publish(this);

    /// <summary>Called by the lease watch when it ends, with the error if it failed.</summary>
    public void Complete(Exception? reason) => observations.Complete(this, reason);

    public void Add(Observation observer) => _observers = [.. _observers, observer];

    public void Remove(Observation observer) => _observers = [.. _observers.Where(o => o != observer)];

    public void NotifyObservers(Sighting sighting)
    {
        foreach (var observer in _observers)
            observer.Enqueue(sighting);
    }

    public void CompleteObservers(Exception? reason)
    {
        foreach (var observer in _observers)
            observer.Complete(reason);
    }
}
