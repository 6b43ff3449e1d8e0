using System.ComponentModel;

namespace AspireElection.Dashboard.Timeline;

/// <summary>The state of an election during a timeline segment.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SegmentKind
{
    /// <summary>There is no record of the leader.</summary>
    Unknown,

    /// <summary>One node was the leader, in one term.</summary>
    Led,

    /// <summary>There was no leader.</summary>
    Leaderless,
}

/// <summary>A period in which the state of an election did not change.</summary>
/// <param name="Kind">The state during the period.</param>
/// <param name="From">The start of the period.</param>
/// <param name="To">The end of the period, or the latest known time if it has not ended.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TimelineSegment(SegmentKind Kind, DateTimeOffset From, DateTimeOffset To)
{
    /// <summary>The leader. For an unknown segment, the leader at its start, if any.</summary>
    public string? Node { get; init; }

    /// <summary>The term of <see cref="Node"/>, or 0 if there is no node.</summary>
    public long Term { get; init; }

    /// <summary>Why the state is unknown or why there was no leader, for display.</summary>
    public string Reason { get; init; } = "";

    public TimeSpan Length => To - From;
}
