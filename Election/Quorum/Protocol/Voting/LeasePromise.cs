namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// This peer's promise not to vote for another candidate until the leader's lease expires, measured on this peer's
/// clock from the arrival of the heartbeat (Raft thesis, section 6.4.1).
/// </summary>
internal sealed class LeasePromise
{
    /// <summary>
    /// Restores the lease promise (not to vote for another candidate) after a restart. Its recipient and start time are
    /// not persisted, so the peer honors the longest duration from now on, as if promised to any leader up to its
    /// current term.
    /// </summary>
    public LeasePromise(long term, TimeSpan maxDuration, TimeSpan now)
    {
        Term = term;
        MaxDuration = maxDuration;
        Until = maxDuration > TimeSpan.Zero ? now + maxDuration : TimeSpan.MinValue;
    }

    /// <summary>
    /// The latest term for whose leader this peer may have promised not to vote for another candidate.
    /// </summary>
    public long Term { get; private set; }

    /// <summary>
    /// The longest lease duration that may still be active. It is persisted before this peer confirms the lease to the
    /// leader.
    /// </summary>
    public TimeSpan MaxDuration { get; private set; }

    public TimeSpan Until { get; private set; }

    /// <summary>The latest term known to have been released; negative if there is none.</summary>
    public long ReleasedTerm { get; private set; } = -1;

    public bool IsActiveAt(TimeSpan now) => now < Until;

    /// <summary>
    /// Makes or extends the promise not to vote for another candidate. Returns false if no lease is requested or the
    /// term was released, so that a delayed heartbeat cannot revive a released lease.
    /// </summary>
    public bool TryExtend(TimeSpan now, long term, TimeSpan leaseDuration)
    {
        if (term <= ReleasedTerm || leaseDuration <= TimeSpan.Zero)
            return false;
        var until = now + leaseDuration;
        if (term > Term)
        {
            // The leader of a later term waited for all earlier leases to expire, so a longer lease promised to an
            // earlier leader can be dropped.
            Term = term;
            MaxDuration = leaseDuration;
            Until = until;
            return true;
        }

        // A reordered heartbeat, or one with a shorter lease duration, never shortens the lease that this peer
        // promised.
        MaxDuration = leaseDuration > MaxDuration ? leaseDuration : MaxDuration;
        Until = until > Until ? until : Until;
        return true;
    }

    /// <summary>
    /// Records that the leader of <paramref name="term"/> released its lease, so neither it nor an older lease can be
    /// active. Returns false if this was already known.
    /// </summary>
    public bool Release(long term)
    {
        if (term <= ReleasedTerm)
            return false;
        ReleasedTerm = term;
        if (Term <= term)
        {
            MaxDuration = TimeSpan.Zero;
            Until = TimeSpan.MinValue;
        }

        return true;
    }
}
