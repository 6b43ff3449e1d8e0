namespace AspireElection.Stores.Quorum;

/// <summary>What one peer can ask another beside the protocol. The numbers go over connections.</summary>
internal enum Question : byte
{
    /// <summary>Members: each tells the other all that it knows.</summary>
    Members = 1,
    Seat,
    Knowledge,
    Read,
    Write,
    MakeEligible,
}
