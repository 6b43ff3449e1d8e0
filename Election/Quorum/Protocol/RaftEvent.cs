namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// An event that the Raft state machine reports to its caller alongside messages and log entries, in order of
/// occurrence.
/// </summary>
internal closed record RaftEvent;

/// <summary>This peer holds the lease: it won the term, and the term's first entry is committed.</summary>
/// <param name="Term">The term, which is the fencing token.</param>
/// <param name="AnchoredAt">
/// When the heartbeat round that a majority confirmed was sent. The trust window starts here.
/// </param>
/// <param name="Holder">
/// The serialized lease holder passed to <see cref="RaftState.SubmitBid"/>, whose candidacy now ends.
/// </param>
internal sealed record Elected(long Term, TimeSpan AnchoredAt, byte[] Holder) : RaftEvent;

/// <summary>The reason why a peer lost leadership.</summary>
internal enum StepDownReason
{
    /// <summary>Another peer reported a higher term.</summary>
    HigherTerm,

    /// <summary>
    /// No heartbeat round was confirmed for a full lease duration: no majority was reachable, or the lease was not
    /// renewed.
    /// </summary>
    LeaseExpired,

    /// <summary>
    /// The term was released by <see cref="RaftState.Transfer"/>, or the candidacy withdrew before
    /// <see cref="Elected"/> was raised.
    /// </summary>
    Released,
}

/// <summary>
/// This peer no longer leads <paramref name="Term"/>. Raised even if <see cref="Elected"/> was never raised for the
/// term.
/// </summary>
internal sealed record LeadershipLost(long Term, StepDownReason Reason) : RaftEvent;

/// <summary>A majority of the voters confirmed a heartbeat round.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Round">The round number returned by <see cref="RaftState.SendHeartbeat"/>.</param>
/// <param name="SentAt">When the heartbeat round was sent.</param>
/// <param name="LeaseDuration">
/// The lease duration that the majority promised; zero for a round that only confirms leadership for a read.
/// </param>
internal sealed record RoundConfirmed(long Term, long Round, TimeSpan SentAt, TimeSpan LeaseDuration) : RaftEvent;

/// <summary>This peer received a heartbeat that carries a lease.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Leader">The leader's id.</param>
/// <param name="Until">When the lease expires unless it is renewed, on this peer's clock.</param>
internal sealed record LeaderSeen(long Term, string Leader, TimeSpan Until) : RaftEvent;

/// <summary>The leader of this term released the lease.</summary>
internal sealed record LeaseVacated(long Term) : RaftEvent;

/// <summary>
/// Fewer than a majority of the voters respond. Raised again when the number of responding voters changes.
/// </summary>
/// <param name="Reachable">The number of voters that responded, including this peer.</param>
/// <param name="Eligible">The total number of voters.</param>
internal sealed record MajorityLost(int Reachable, int Eligible) : RaftEvent;

/// <summary>A majority is reachable again after <see cref="MajorityLost"/>.</summary>
internal sealed record MajorityRestored : RaftEvent;
