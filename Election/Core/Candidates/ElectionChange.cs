namespace AspireElection;

/// <summary>An event in an election, as observed by this node.</summary>
/// <param name="At">
/// The time, by this node's wall clock, at which the event was observed or, for a lost leadership, at which the
/// leadership ended. For display only.
/// </param>
public abstract record ElectionChange(DateTimeOffset At)
{
    /// <summary>This node became leader.</summary>
    public sealed record BecameLeader(DateTimeOffset At, Leadership Leadership) : ElectionChange(At);

    /// <summary>This node's leadership ended.</summary>
    public sealed record LostLeadership(DateTimeOffset At, Leadership Leadership, LossReason Reason)
        : ElectionChange(At);

    /// <summary>A node, possibly this one, became the leader.</summary>
    public sealed record NewLeader(DateTimeOffset At, Leader Leader) : ElectionChange(At);

    /// <summary>
    /// After a <see cref="Leaderless"/> event, the previous leader was observed again and its term continues.
    /// </summary>
    public sealed record LeaderAgain(DateTimeOffset At, Leader Leader) : ElectionChange(At);

    /// <summary>The lease is free, or its holder is unresponsive.</summary>
    public sealed record Leaderless(DateTimeOffset At) : ElectionChange(At);
}
