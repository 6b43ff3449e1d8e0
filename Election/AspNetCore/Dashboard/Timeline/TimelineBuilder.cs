namespace AspireElection.Dashboard.Timeline;

/// <summary>Builds a timeline segment by segment. Starting a segment ends the previous one.</summary>
internal sealed class TimelineBuilder
{
    private readonly List<TimelineSegment> _closed = [];

    /// <summary>The timeline segment that has not ended yet.</summary>
    public TimelineSegment Current { get; private set; } = new(
        SegmentKind.Unknown, DateTimeOffset.MinValue, DateTimeOffset.MinValue)
    {
        Reason = "older leader changes are not retained",
    };

    /// <summary>
    /// Starts a timeline segment, no earlier than the start of the current one so that they cannot overlap.
    /// </summary>
    public void StartSegment(TimelineSegment next)
    {
        var at = next.From < Current.From ? Current.From : next.From;
        if (at > Current.From)
            _closed.Add(Current with { To = at });
        Current = next with { From = at };
    }

    /// <summary>
    /// Marks the current timeline segment as unknown: the election's state is known at its start, but not how long that
    /// state lasted.
    /// </summary>
    public void MarkUnknown(string reason) => Current = Current with { Kind = SegmentKind.Unknown, Reason = reason };

    public IReadOnlyList<TimelineSegment> Build(DateTimeOffset at)
    {
        _closed.Add(Current with { To = at < Current.From ? Current.From : at });
        return _closed;
    }
}
