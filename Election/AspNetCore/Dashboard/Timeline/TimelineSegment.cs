using System.ComponentModel;

namespace AspireElection.Dashboard.Timeline;

/// <summary>The state of an election during a timeline segment.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SegmentKind
{
    /// <summary>There is no record of which node led during the timeline segment.</summary>
    Unknown,

    /// <summary>One node was the leader throughout the timeline segment, in one term.</summary>
    Led,

    /// <summary>There was no leader during the timeline segment.</summary>
    Leaderless,
}

/// <summary>A period in which the state of an election did not change.</summary>
/// <param name="Kind">The election's state during the timeline segment.</param>
/// <param name="From">The start of the timeline segment.</param>
/// <param name="To">The end of the timeline segment, or the latest known time if it has not ended.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TimelineSegment(SegmentKind Kind, DateTimeOffset From, DateTimeOffset To)
{
    /// <summary>
    /// The leader during the timeline segment. If the segment's state is unknown, the leader at its start, if any.
    /// </summary>
    public string? Node { get; init; }

    /// <summary>The term of <see cref="Node"/>, or 0 if there is no node.</summary>
    public long Term { get; init; }

    /// <summary>Why the election's state is unknown or why there was no leader, for display.</summary>
    public string Reason { get; init; } = "";

    public TimeSpan Length => To - From;
}
