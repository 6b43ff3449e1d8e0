namespace AspireElection;

/// <summary>
/// The backend of an election, which stores its lease, members and ledger. Implement this interface to add a store.
/// </summary>
/// <remarks>
/// The stores in this library use <c>LeaseWaiter</c> to wait for a lease and <c>LeaseWatch</c> to observe it.
/// </remarks>
public interface IElectionStore : ILeaseStore, IMembership, ILedger, IAsyncDisposable
{
    /// <summary>
    /// Gets a one-line description of the safety guarantee that the store gives as configured. It is logged when a
    /// candidate starts campaigning. The default describes one leader at a time as long as the store loses no
    /// acknowledged writes.
    /// </summary>
    string Promise =>
        "one leader at a time unless the store loses data or fails over to a stale replica; " +
        "stale fenced writes are rejected";
}
