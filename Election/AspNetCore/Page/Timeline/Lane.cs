using System.ComponentModel;

namespace AspireElection.Dashboard.Timeline;

/// <summary>The layout of a part of a timeline. Positions and widths are percentages of the lane's width.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Lane
{
    /// <summary>
    /// The minimum width of a box, in percent. It is about two pixels on a wide page and limits the number of boxes.
    /// </summary>
    private const double Least = 0.15;

    private readonly List<LaneBox> _boxes = [];
    private readonly List<LaneBox> _gaps = [];

    private Lane(DateTimeOffset from, DateTimeOffset to) => (From, To) = (from, to);

    public DateTimeOffset From { get; }

    public DateTimeOffset To { get; }

    /// <summary>The boxes of all segments except the gaps, left to right.</summary>
    public IReadOnlyList<LaneBox> Boxes => _boxes;

    /// <summary>The periods without a leader, left to right. Gaps too close to distinguish are merged.</summary>
    public IReadOnlyList<LaneBox> Gaps => _gaps;

    /// <summary>The segments in the lane's interval, oldest first.</summary>
    public required IReadOnlyList<Stretch> Stretches { get; init; }

    /// <summary>The times of the axis ticks.</summary>
    public required IReadOnlyList<DateTimeOffset> Ticks { get; init; }

    public static Lane Of(Course course, DateTimeOffset from, DateTimeOffset to, TimelineRange range)
    {
        var lane = new Lane(from, to) { Stretches = [.. course.Between(from, to)], Ticks = Marks(from, to, range.Tick) };
        foreach (var stretch in lane.Stretches)
        {
            if (stretch.Kind == StretchKind.Leaderless)
                lane.AddGap(stretch);
            else
                lane.AddBox(stretch, isLast: stretch == lane.Stretches[^1]);
        }

        return lane;
    }

    /// <summary>Returns the horizontal position of a time, in percent.</summary>
    public double Place(DateTimeOffset when) => Math.Clamp(100 * ((when - From) / (To - From)), 0, 100);

    private void AddBox(Stretch stretch, bool isLast)
    {
        var (left, right) = (Place(stretch.From), Place(stretch.To));
        if (right - left >= Least)
            _boxes.Add(new LaneBox(left, right - left, stretch, 1, stretch.Length));
        else if (isLast)
            _boxes.Add(new LaneBox(Math.Min(left, 100 - Least), Least, stretch, 1, stretch.Length));
    }

    private void AddGap(Stretch stretch)
    {
        var (left, right) = (Place(stretch.From), Place(stretch.To));
        if (_gaps is [.., var last] && left - (last.Left + last.Width) < Least)
            _gaps[^1] = last with { Width = Math.Max(right - last.Left, Least), Count = last.Count + 1, Length = last.Length + stretch.Length };
        else
            _gaps.Add(new LaneBox(Math.Min(left, 100 - Least), Math.Max(right - left, Least), stretch, 1, stretch.Length));
    }

    private static List<DateTimeOffset> Marks(DateTimeOffset from, DateTimeOffset to, TimeSpan every)
    {
        var marks = new List<DateTimeOffset>();
        var first = new DateTimeOffset((from.UtcTicks + every.Ticks - 1) / every.Ticks * every.Ticks, TimeSpan.Zero);
        for (var at = first; at <= to; at += every)
            marks.Add(at);
        return marks;
    }
}

/// <summary>A rectangle in a lane.</summary>
/// <param name="Left">The left edge, in percent.</param>
/// <param name="Width">The width, in percent.</param>
/// <param name="Stretch">The segment shown, or the first one if several are merged.</param>
/// <param name="Count">The number of merged segments.</param>
/// <param name="Length">The total duration of the segments.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LaneBox(double Left, double Width, Stretch Stretch, int Count, TimeSpan Length);
