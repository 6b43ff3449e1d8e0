using System.ComponentModel;

namespace AspireElection.Dashboard.Watching;

/// <summary>A period in which no node holds the lease.</summary>
/// <param name="Since">The start of the leaderless period, by the election page's clock.</param>
/// <param name="IsLowerBound">
/// Whether the lease was already free when the election page first read it, so the leaderless period may have started
/// earlier.
/// </param>
/// <param name="PreviousLeader">The previous leader, if the election page observed one.</param>
/// <param name="Released">Whether the lease was released before it expired.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Vacancy(DateTimeOffset Since, bool IsLowerBound, Leader? PreviousLeader, bool Released)
{
    /// <summary>Why the lease is free, for display, or null if the election page observed no previous leader.</summary>
    internal string? Cause => PreviousLeader switch
    {
        null => null,
        // A follower releases the lease of a leader whose process has exited, so a release proves no handover.
        { } previous when Released => $"the term of {previous.NodeId} ended",
        { } previous => $"{previous.NodeId} lost the lease",
    };
}
