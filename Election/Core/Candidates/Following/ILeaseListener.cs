namespace AspireElection;

/// <summary>Receives the states of the lease that a <see cref="LeaseObserver"/> accepts as current.</summary>
internal interface ILeaseListener
{
    void OnLeaseObserved(Sighting sighting, LeaseChange change);
}
