namespace AspireElection;

/// <summary>The result of a successful campaign: the new term and the start of its trust window.</summary>
/// <param name="Term">The term that was granted.</param>
/// <param name="AnchoredAt">
/// The timestamp, from the store's <see cref="TimeProvider"/>, at which the confirmed request was <em>sent</em>, so
/// that a slow response cannot extend the trust window. After a wait in the queue, this is the first request sent after
/// the grant. A store outside this library must use <see cref="Timing.BootClock.Instance"/>.
/// </param>
public sealed record Grant(Term Term, long AnchoredAt)
{
    /// <summary>
    /// Gets a value indicating whether the previous term was released rather than ended by a failure. It is null if
    /// there was no previous term, or if the store reports this only to observers. For display only.
    /// </summary>
    public bool? PreviousTermReleased { get; init; }

    /// <summary>
    /// The time since the previous leader's session ended without a release, or zero if the store did not observe that.
    /// </summary>
    internal TimeSpan SinceSessionEnded { get; init; }

    /// <summary>
    /// The time since the previous leader last renewed its lease. Null unless the store knows that, and that the leader
    /// has stopped without a release.
    /// </summary>
    internal TimeSpan? SinceLastRenewal { get; init; }
}
