namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>The reason why a proposal was not appended to the log.</summary>
internal enum Refusal
{
    None = 0,

    /// <summary>This peer is not the leader of the proposal's term, or has started to release it.</summary>
    NotLeader,

    /// <summary>Too many log entries are uncommitted.</summary>
    Busy,

    /// <summary>The peer to promote is not in the peer list.</summary>
    UnknownPeer,

    /// <summary>The peer is already a voter, although the entry that promoted it may be uncommitted.</summary>
    AlreadyEligible,

    /// <summary>
    /// The peer to promote is unresponsive, or its log is too far behind for it to count toward a majority.
    /// </summary>
    Behind,

    /// <summary>
    /// The previous change of the voter configuration is uncommitted, or no majority has confirmed a lease under it
    /// yet. Retry later.
    /// </summary>
    ChangePending,
}

/// <summary>
/// The result of proposing an entry. An accepted proposal takes effect once an entry with its index and term is
/// committed.
/// </summary>
internal readonly record struct Proposal(long Index, Refusal Refused)
{
    public bool IsAccepted => Refused == Refusal.None;

    public static implicit operator Proposal(Refusal refused) => new(0, refused);
}
