using AspireElection.Stores;

namespace AspireElection;

/// <summary>
/// Shares one watch per lease among all its observers in a process. The first observer starts the watch and the last
/// one stops it. New and slow observers always receive the latest state.
/// </summary>
/// <param name="dropped">Called with the name of the election for each lease state that a slow observer misses.</param>
/// <param name="watch">Creates the watch of a lease, without starting it.</param>
internal sealed class Observations(Action<string>? dropped, Func<ObservedLease, ILeaseWatch> watch)
{
    /// <summary>The number of lease states buffered per observer.</summary>
    public const int BufferSize = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ObservedLease> _leases = new(StringComparer.Ordinal);

    /// <summary>
    /// Creates an instance that counts dropped lease states in the telemetry of the given kind of store.
    /// </summary>
    public Observations(string store, Func<ObservedLease, ILeaseWatch> watch)
        : this(election => StoreMetrics.SightingDropped(election, store), watch)
    {
    }

    /// <summary>The watches of the leases that are currently observed.</summary>
    public IReadOnlyList<ILeaseWatch> Watches
    {
        get
        {
            lock (_gate)
                return [.. _leases.Values.Select(s => s.Watch!)];
        }
    }

    public IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken) =>
        new Observation(this, election, cancellationToken);

    /// <summary>
    /// Stops all watches when the store closes, and fails their observers with <paramref name="reason"/>.
    /// </summary>
    public void Close(Exception reason)
    {
        ObservedLease[] leases;
        lock (_gate)
            leases = [.. _leases.Values];
        foreach (var lease in leases)
        {
            Complete(lease, reason);
            lease.Watch!.Stop();
        }
    }

    /// <summary>
    /// Publishes the latest state of a lease to its observers. The state is read and published under the same lock as
    /// joining, so an observer neither receives states out of order nor misses one.
    /// </summary>
    internal void Publish(ObservedLease lease)
    {
        lock (_gate)
        {
            if (lease.Watch!.Newest is { } newest)
                lease.NotifyObservers(newest);
        }
    }

    /// <summary>
    /// Completes the observers of a lease watch that has ended, with its error if any. They must then start observing
    /// again.
    /// </summary>
    internal void Complete(ObservedLease lease, Exception? reason)
    {
        lock (_gate)
        {
            Forget(lease);
            lease.CompleteObservers(reason);
        }
    }

    internal ObservedLease Join(string election, Observation observer)
    {
        ILeaseWatch? created = null;
        ObservedLease? lease;
        lock (_gate)
        {
            if (!_leases.TryGetValue(election, out lease))
            {
                lease = new ObservedLease(this, election);
                lease.Watch = created = watch(lease);
                _leases[election] = lease;
            }

            lease.Add(observer);
            if (lease.Watch!.Newest is { } newest)
                observer.Enqueue(newest);
        }

        created?.Start();
        return lease;
    }

    internal void Leave(ObservedLease lease, Observation observer)
    {
        lock (_gate)
        {
            lease.Remove(observer);
            if (lease.IsObserved)
                return;
            Forget(lease);
        }

        lease.Watch!.Stop();
    }

    /// <summary>Reports that a slow observer missed a state of the lease.</summary>
    internal void ReportDropped(string election) => dropped?.Invoke(election);

    private void Forget(ObservedLease lease)
    {
        if (_leases.GetValueOrDefault(lease.Election) == lease)
            _leases.Remove(lease.Election);
    }
}
