namespace AspireElection;

/// <summary>Watches one lease on behalf of all its observers.</summary>
internal interface ILeaseWatch
{
    /// <summary>The latest known state of the lease, or null before the first read.</summary>
    Sighting? Newest { get; }

    /// <summary>
    /// Starts watching. The watch reports each change, and its own end, to its <see cref="ObservedLease"/>.
    /// </summary>
    void Start();

    /// <summary>Stops watching after the last observer has left.</summary>
    void Stop();
}
