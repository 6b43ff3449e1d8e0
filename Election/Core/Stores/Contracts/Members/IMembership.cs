namespace AspireElection;

/// <summary>Tracks the nodes that participate in an election.</summary>
/// <remarks>
/// <list type="number">
/// <item>
/// A member is identified by node ID <em>and</em> incarnation, so two processes with the same name are two members.
/// </item>
/// <item>
/// Times come from the store's clock. They are used for display and to remove stale members, never to choose a leader.
/// </item>
/// <item>Members are ordered by priority (highest first), then node ID (ordinal), then incarnation.</item>
/// </list>
/// A canceled call throws <see cref="OperationCanceledException"/>, but may still have taken effect.
/// </remarks>
public interface IMembership
{
    /// <summary>
    /// Adds or refreshes a member and returns all members. In a large election, low-ranked members may be a few
    /// heartbeats out of date. The highest-ranked members, the leader and the caller are always current.
    /// </summary>
    /// <param name="self">The caller's identity and current state.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StoreUnavailableException">
    /// The store is unreachable or refused the request. The heartbeat may still have been recorded.
    /// </exception>
    ValueTask<IReadOnlyList<Member>> HeartbeatAsync(Member self, CancellationToken cancellationToken);

    /// <summary>Lists all members without joining the election.</summary>
    /// <exception cref="StoreUnavailableException">The store is unreachable or refused the request.</exception>
    ValueTask<IReadOnlyList<Member>> ListAsync(string election, CancellationToken cancellationToken);

    /// <summary>Removes a member. Has no effect if the candidate is not a member.</summary>
    /// <exception cref="StoreUnavailableException">
    /// The store is unreachable or refused the request. The member may have been removed.
    /// </exception>
    ValueTask LeaveAsync(string election, CandidateId id, CancellationToken cancellationToken);

    /// <summary>
    /// Removes the members that have sent no heartbeat for longer than <paramref name="nodeTimeout"/>.
    /// </summary>
    /// <param name="election">The name of the election.</param>
    /// <param name="nodeTimeout">
    /// The node timeout. If it is not longer than the heartbeat interval, live members are removed until their next
    /// heartbeat.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StoreUnavailableException">
    /// The store is unreachable or refused the request. Some members may have been removed.
    /// </exception>
    /// <returns>The number of members that were removed.</returns>
    ValueTask<int> RemoveStaleAsync(string election, TimeSpan nodeTimeout, CancellationToken cancellationToken);
}
