namespace AspireElection.Stores.Quorum;

/// <summary>
/// The type of a request between peers outside the Raft protocol. The numeric values are part of the wire format.
/// </summary>
internal enum Question : byte
{
    /// <summary>Exchanges the member tables of both peers.</summary>
    Members = 1,
    Seat,
    Knowledge,
    Read,
    Write,
    MakeEligible,
}
