namespace AspireElection;

/// <summary>
/// The backend of an election, which stores its lease, members and ledger.
/// </summary>
/// <remarks>
/// To add a store, implement <see cref="Stores.Records.IRecordStore"/>, which has two methods. Implement this interface
/// only to use a server's native leases or notifications.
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
