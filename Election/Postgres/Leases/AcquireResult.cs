namespace AspireElection.Stores.Postgres;

/// <summary>The result of an attempt to acquire a lease.</summary>
internal closed record AcquireResult
{
    /// <summary>
    /// The lease was acquired. <paramref name="PreviousTermReleased"/> is whether the previous term was released,
    /// or null if that is unknown or there was none.
    /// </summary>
    public sealed record Acquired(long Token, bool? PreviousTermReleased) : AcquireResult
    {
        /// <summary>The age of the last renewal of a term that was not released, or null if it is unknown.</summary>
        public TimeSpan? SinceLastRenewal { get; init; }
    }

    /// <summary>
    /// Another candidate leads, at most until the advisory lock with the key <paramref name="Holder"/> is released.
    /// </summary>
    public sealed record Held(long Holder) : AcquireResult;

    /// <summary>
    /// <paramref name="Count"/> higher-ranked candidates are waiting, and have not had time to acquire the lease since
    /// the term <paramref name="LastTerm"/> ended.
    /// </summary>
    public sealed record Outranked(int Count, long LastTerm) : AcquireResult;

    /// <summary>
    /// No session holds the lease, but a leader may still trust it. By the server's clock, it expires after
    /// <paramref name="Remaining"/>. Whatever that clock does, it expires after <paramref name="MaxRemaining"/>.
    /// </summary>
    public sealed record Unexpired(string Term, TimeSpan MaxRemaining, TimeSpan Remaining) : AcquireResult;

    /// <summary>The store has lost a term that the candidate has seen.</summary>
    public sealed record TermLost : AcquireResult;

    /// <summary>Another session has locked the lease row, or the lease holder's session is terminating.</summary>
    public sealed record Busy : AcquireResult;
}

/// <summary>The results of one statement in request order, and the server's time in microseconds.</summary>
internal sealed record AcquireResponse(AcquireResult[] Results, long ServerTime);

/// <summary>A request to acquire a lease.</summary>
/// <param name="Candidacy">The candidate that requests the lease.</param>
/// <param name="OldestTrustedTerm">
/// The oldest term that its leader may still trust, as far as the candidate has observed, or 0 if there is none.
/// </param>
/// <param name="ExpiredTerm">
/// The term whose expiry the candidate has already waited for, such as after a restart. Empty if there is none.
/// </param>
/// <param name="LastTerm">The last term at the time when the lease was seen to be free.</param>
/// <param name="ElapsedSlots">
/// How many higher-ranked candidates have had time to acquire the lease since it was seen to be free.
/// </param>
internal sealed record AcquireRequest(
    Candidacy Candidacy, long OldestTrustedTerm, string ExpiredTerm, long LastTerm, int ElapsedSlots);
