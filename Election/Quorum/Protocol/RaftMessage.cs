namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// A Raft message between peers. It may be lost, delayed, duplicated or reordered, but the transport ensures that it is
/// not forged.
/// </summary>
/// <param name="From">The sender's id.</param>
/// <param name="To">The receiver's id.</param>
/// <param name="Term">
/// The sender's term, or the proposed term in a <see cref="PreVoteRequest"/> and in a granted
/// <see cref="PreVoteResponse"/>.
/// </param>
internal closed record RaftMessage(string From, string To, long Term)
{
    /// <summary>
    /// The priority of the candidacy waiting at the sender; null if there is none or the sender is not a voter.
    /// </summary>
    public int? BidPriority { get; init; }

    /// <summary>The node id of the candidacy waiting at the sender; empty if there is none.</summary>
    public string BidName { get; init; } = string.Empty;
}

/// <summary>
/// The Pre-Vote request: checks whether the receiver would grant its vote (Raft thesis, section 9.6).
/// </summary>
/// <param name="From">The sender's id.</param>
/// <param name="To">The receiver's id.</param>
/// <param name="Term">The term that the sender would campaign in, at least its current term plus one.</param>
/// <param name="Campaign">
/// Distinguishes responses to this campaign from late responses to an earlier one for the same term.
/// </param>
/// <param name="LastIndex">The index of the sender's last entry.</param>
/// <param name="LastTerm">The term of the sender's last entry.</param>
internal sealed record PreVoteRequest(string From, string To, long Term, long Campaign, long LastIndex, long LastTerm)
    : RaftMessage(From, To, Term);

/// <summary>The response to <see cref="PreVoteRequest"/>. It is not binding.</summary>
internal sealed record PreVoteResponse(string From, string To, long Term, long Campaign, bool Granted)
    : RaftMessage(From, To, Term);

/// <summary>The RequestVote RPC.</summary>
/// <param name="From">The sender's id.</param>
/// <param name="To">The receiver's id.</param>
/// <param name="Term">The term that the sender campaigns in.</param>
/// <param name="LastIndex">The index of the sender's last entry.</param>
/// <param name="LastTerm">The term of the sender's last entry.</param>
/// <param name="ReleasedTerm">
/// The latest term that the sender knows was released; negative if there is none. The receiver need not wait for the
/// lease of that term or an older one.
/// </param>
internal sealed record VoteRequest(string From, string To, long Term, long LastIndex, long LastTerm, long ReleasedTerm)
    : RaftMessage(From, To, Term);

/// <summary>The response to <see cref="VoteRequest"/>.</summary>
internal sealed record VoteResponse(string From, string To, long Term, bool Granted)
    : RaftMessage(From, To, Term);

/// <summary>A peer at which a candidacy is waiting for leadership, as known to the leader.</summary>
internal sealed record WaitingPeer(string Id, int Priority)
{
    /// <summary>The node id of the waiting candidacy.</summary>
    public string Name { get; init; } = string.Empty;
}

/// <summary>Notifies the leader that the sender's candidacy changed, without waiting for the next heartbeat.</summary>
internal sealed record CandidacyChanged(string From, string To, long Term)
    : RaftMessage(From, To, Term);

/// <summary>The AppendEntries RPC: log entries, a heartbeat, or both.</summary>
/// <param name="From">The leader's id.</param>
/// <param name="To">The receiver's id.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="PrevIndex">The index of the entry preceding <paramref name="Entries"/>.</param>
/// <param name="PrevTerm">The term of the entry at <paramref name="PrevIndex"/>.</param>
/// <param name="Entries">The entries to append; may be empty.</param>
/// <param name="Commit">The leader's commit index.</param>
/// <param name="Round">The heartbeat round that this message belongs to; 0 for none.</param>
/// <param name="LeaseDuration">
/// How long after receipt the receiver promises not to vote for another candidate; zero for no promise.
/// </param>
/// <param name="WaitQueue">The peers waiting for leadership; empty if <paramref name="LeaseDuration"/> is zero.</param>
internal sealed record AppendEntries(
    string From,
    string To,
    long Term,
    long PrevIndex,
    long PrevTerm,
    IReadOnlyList<LogEntry> Entries,
    long Commit,
    long Round,
    TimeSpan LeaseDuration,
    IReadOnlyList<WaitingPeer> WaitQueue)
    : RaftMessage(From, To, Term);

/// <summary>The response to <see cref="AppendEntries"/> and <see cref="InstallSnapshot"/>.</summary>
/// <param name="From">The sender's id.</param>
/// <param name="To">The receiver's id.</param>
/// <param name="Term">The sender's term. If it is higher than the request's, the other fields are ignored.</param>
/// <param name="Matched">Whether the follower's log contains the entry preceding the sent entries.</param>
/// <param name="Match">On success, the highest index known to match the leader's log.</param>
/// <param name="Previous">The <see cref="AppendEntries.PrevIndex"/> of the request.</param>
/// <param name="Hint">On rejection, the last index at which the follower's log may still match the leader's.</param>
/// <param name="Round">The <see cref="AppendEntries.Round"/> of the request.</param>
internal sealed record AppendEntriesResponse(
    string From, string To, long Term, bool Matched, long Match, long Previous, long Hint, long Round)
    : RaftMessage(From, To, Term);

/// <summary>The InstallSnapshot RPC, for a follower that needs entries the leader has already compacted.</summary>
internal sealed record InstallSnapshot(string From, string To, long Term, Snapshot Snapshot)
    : RaftMessage(From, To, Term);

/// <summary>
/// Instructs the receiver to campaign immediately because the leader of this term has stepped down (leadership
/// transfer, Raft thesis, section 3.10).
/// </summary>
internal sealed record TimeoutNow(string From, string To, long Term)
    : RaftMessage(From, To, Term);

/// <summary>
/// Announces that the leader of this term released its lease, so peers need not wait for it to expire.
/// </summary>
internal sealed record LeaseReleased(string From, string To, long Term)
    : RaftMessage(From, To, Term);
