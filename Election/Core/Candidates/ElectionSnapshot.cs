namespace AspireElection;

/// <summary>
/// The state of an election as one node sees it at one moment. It is built from memory, without querying the store.
/// </summary>
/// <param name="Election">The name of the election.</param>
/// <param name="Store">The kind of store.</param>
/// <param name="Id">The identity of this node.</param>
/// <param name="Role">The role of this node.</param>
/// <param name="Term">
/// The fencing token of the latest observed term, which is this node's own if it leads, or 0 before the first term.
/// </param>
/// <param name="IsLeader">Whether this node was the leader when the snapshot was taken.</param>
/// <param name="Leader">The current leader, or null if none is known.</param>
/// <param name="LeaseRemaining">
/// The time until the leader's lease expires, as far as this node knows. A follower on PostgreSQL sees no renewals, and
/// counts the lease duration from its last read.
/// </param>
/// <param name="Priority">The priority of this node.</param>
/// <param name="Transitions">The number of leaders that this node has observed so far.</param>
/// <param name="Members">
/// The members as of the last heartbeat. The roles and terms of this node and of the leader are updated to match the
/// snapshot, and no other member is shown as the leader.
/// </param>
public sealed record ElectionSnapshot(
    string Election,
    string Store,
    CandidateId Id,
    Role Role,
    long Term,
    bool IsLeader,
    Leader? Leader,
    TimeSpan LeaseRemaining,
    int Priority,
    int Transitions,
    IReadOnlyList<Member> Members)
{
    /// <summary>
    /// Gets the round-trip time of the last successful heartbeat to the store, or null before the first one.
    /// </summary>
    public TimeSpan? StoreRoundTrip { get; init; }
}
