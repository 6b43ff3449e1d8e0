namespace AspireElection;

/// <summary>Receives the states of the lease that a <see cref="SeatObserver"/> accepts as current.</summary>
internal interface ILeaseListener
{
    void OnLeaseObserved(Sighting sighting, SeatChange change);
}
