namespace AspireElection.History;

/// <summary>
/// What a new leader had observed about the previous term when it acquired the lease, measured only by its own clock.
/// </summary>
internal sealed record Succession
{
    public static Succession None { get; } = new();

    /// <summary>The last observed leader, or null if this node has not observed one.</summary>
    public Leader? Previous { get; init; }

    /// <summary>Whether the store reported that the previous lease was released.</summary>
    public bool Released { get; init; }

    /// <summary>Whether the previous term was released, and not by a follower that saw its process exit.</summary>
    public bool WasHandedOver { get; init; }

    /// <summary>Whether the end of the previous term is attributed to a store outage.</summary>
    public bool FollowsOutage { get; init; }

    /// <summary>Whether the store reported that the previous lease ended without being released.</summary>
    public bool CutOff { get; init; }

    /// <summary>
    /// The transition reason if the previous term was seen to end early (<c>died</c> or <c>disconnected</c>), or was
    /// this node's and failed (<c>expired</c> or <c>lost</c>); otherwise, null.
    /// </summary>
    public string? EndReason { get; init; }

    /// <summary>
    /// Why the observed leader failed: <c>died</c>, <c>disconnected</c>, <c>expired</c> or <c>lost</c>. Null if it
    /// handed over, or if this node has not observed one.
    /// </summary>
    public string? FailoverReason { get; init; }

    /// <summary>Whether the lease became free before it was due to expire.</summary>
    public bool EndedEarly { get; init; }

    /// <summary>Whether a handover would have looked like this failover, so that only a note can show which.</summary>
    public bool MayBeHandover => FailoverReason switch
    {
        // A process that exits immediately after its release looks like one whose lease a follower has released.
        "died" => WasHandedOver,
        // A store does not have to report whether a lease was released.
        "expired" => EndedEarly && !CutOff && EndReason is null,
        _ => false,
    };

    /// <summary>
    /// How much longer than <see cref="Leaderless"/> the time without a leader may have been: the time from the
    /// previous leader's last sign of life to the end of its trust window. Null if the end of its term was observed.
    /// </summary>
    public TimeSpan? Uncertainty { get; init; }

    /// <summary>
    /// How long there was no working leader, or null if neither a leader nor a free lease was observed.
    /// </summary>
    public TimeSpan? Leaderless { get; init; }

    /// <summary>
    /// Whether <see cref="Leaderless"/> is only a lower bound, because the previous leader became unresponsive and may
    /// have stopped before its trust window ended.
    /// </summary>
    public bool IsLowerBound { get; init; }

    /// <summary>Whether the failover is measured from the end of the previous leader's database session.</summary>
    public bool FollowsSessionEnd { get; init; }

    /// <summary>The time since this node last saw the previous leader acquire or renew its lease.</summary>
    public TimeSpan SinceLastAlive { get; init; }

    /// <inheritdoc cref="Grant.SinceSessionEnded"/>
    public TimeSpan SinceSessionEnded { get; init; }

    /// <inheritdoc cref="Grant.SinceLastRenewal"/>
    public TimeSpan? SinceLastRenewal { get; init; }

    /// <summary>The time from sending the successful acquire request until leadership started.</summary>
    public TimeSpan GrantDuration { get; init; }

    /// <summary>The timestamp at which this node became the leader.</summary>
    public long LeadingSince { get; init; }
}
