using System.ComponentModel;

namespace AspireElection;

/// <summary>A store's answer to a campaign: the term, and the instant from which trust in it is counted.</summary>
/// <param name="Term">The term that was granted.</param>
/// <param name="AnchoredAt">
/// Timestamp of the store's <see cref="TimeProvider"/> at which the request was <em>sent</em> that the store
/// confirmed; after a wait in line, the first request sent after the grant. A slow success does not stretch trust.
/// A store outside this library must use <see cref="Timing.BootClock.Instance"/>.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Grant(Term Term, long AnchoredAt)
{
    /// <summary>
    /// Whether the term before was given back rather than cut off; for people. Null where there was none, or where the
    /// store tells it to observers alone.
    /// </summary>
    public bool? GivenBack { get; init; }

    /// <summary>The time since the previous leader's session ended without a release; zero unless the store witnessed that.</summary>
    internal TimeSpan SinceSessionEnded { get; init; }
}
