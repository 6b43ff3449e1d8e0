namespace AspireElection.Stores.Quorum;

/// <summary>
/// The type of a request between peers outside the Raft protocol. The numeric values are part of the wire format.
/// </summary>
internal enum RequestKind : byte
{
    /// <summary>Exchanges the member tables of both peers.</summary>
    Members = 1,
    Lease,
    LocalRead,
    Read,
    Write,
    MakeEligible,
}
