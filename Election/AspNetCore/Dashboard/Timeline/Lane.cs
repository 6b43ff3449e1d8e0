using System.ComponentModel;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// The layout of the visible interval of a leadership timeline as one horizontal strip (a lane). Positions and widths
/// are percentages of the lane's width.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Lane
{
    /// <summary>
    /// The minimum width of a rectangle on the timeline, in percent. It is about two pixels on a wide page and limits
    /// the number of rectangles.
    /// </summary>
    private const double MinWidth = 0.15;

    private readonly List<LaneBox> _boxes = [];
    private readonly List<LaneBox> _gaps = [];

    private Lane(DateTimeOffset from, DateTimeOffset to) => (From, To) = (from, to);

    public DateTimeOffset From { get; }

    public DateTimeOffset To { get; }

    /// <summary>The rectangles of all timeline segments except the leaderless periods, left to right.</summary>
    public IReadOnlyList<LaneBox> Boxes => _boxes;

    /// <summary>The periods without a leader, left to right. Gaps too close to distinguish are merged.</summary>
    public IReadOnlyList<LaneBox> Gaps => _gaps;

    /// <summary>The timeline segments in the visible interval, oldest first.</summary>
    public required IReadOnlyList<TimelineSegment> Segments { get; init; }

    /// <summary>The times of the timeline's axis ticks.</summary>
    public required IReadOnlyList<DateTimeOffset> Ticks { get; init; }

    public static Lane Create(LeadershipTimeline timeline, DateTimeOffset from, DateTimeOffset to, TimelineRange range)
    {
        var lane = new Lane(from, to)
        {
            Segments = [.. timeline.Between(from, to)],
            Ticks = CreateTicks(from, to, range.Tick),
        };
        foreach (var segment in lane.Segments)
        {
            if (segment.Kind == SegmentKind.Leaderless)
                lane.AddGap(segment);
            else
                lane.AddBox(segment, isLast: segment == lane.Segments[^1]);
        }

        return lane;
    }

    /// <summary>Returns the horizontal position of a time, in percent of the timeline's width.</summary>
    public double Position(DateTimeOffset when) => Math.Clamp(100 * ((when - From) / (To - From)), 0, 100);

    private void AddBox(TimelineSegment segment, bool isLast)
    {
        var (left, right) = (Position(segment.From), Position(segment.To));
        if (right - left >= MinWidth)
            _boxes.Add(new LaneBox(left, right - left, segment, 1, segment.Length));
        else if (isLast)
            _boxes.Add(new LaneBox(Math.Min(left, 100 - MinWidth), MinWidth, segment, 1, segment.Length));
    }

    private void AddGap(TimelineSegment segment)
    {
        var (left, right) = (Position(segment.From), Position(segment.To));
        if (_gaps is [.., var last] && left - (last.Left + last.Width) < MinWidth)
            _gaps[^1] = last with
            {
                Width = Math.Max(right - last.Left, MinWidth),
                Count = last.Count + 1,
                Length = last.Length + segment.Length,
            };
        else
            _gaps.Add(new LaneBox(
                Math.Min(left, 100 - MinWidth), Math.Max(right - left, MinWidth), segment, 1, segment.Length));
    }

    private static List<DateTimeOffset> CreateTicks(DateTimeOffset from, DateTimeOffset to, TimeSpan interval)
    {
        var ticks = new List<DateTimeOffset>();
        var first =
            new DateTimeOffset((from.UtcTicks + interval.Ticks - 1) / interval.Ticks * interval.Ticks, TimeSpan.Zero);
        for (var at = first; at <= to; at += interval)
            ticks.Add(at);
        return ticks;
    }
}

/// <summary>A rectangle on the leadership timeline.</summary>
/// <param name="Left">The rectangle's left edge, in percent of the timeline's width.</param>
/// <param name="Width">The rectangle's width, in percent of the timeline's width.</param>
/// <param name="Segment">The timeline segment that the rectangle shows, or the first one if several are merged.</param>
/// <param name="Count">The number of timeline segments that are merged into the rectangle.</param>
/// <param name="Length">The total duration of the merged timeline segments.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LaneBox(double Left, double Width, TimelineSegment Segment, int Count, TimeSpan Length);
