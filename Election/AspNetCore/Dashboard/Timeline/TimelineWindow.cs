using AspireElection.Jobs;

namespace AspireElection.Dashboard.Timeline;

/// <summary>The interval that a timeline shows.</summary>
/// <param name="From">The time at the timeline's left edge.</param>
/// <param name="To">The time at the timeline's right edge, which is always after <paramref name="From"/>.</param>
/// <param name="Scale">The timeline range that determines the axis ticks and their format.</param>
internal sealed record TimelineWindow(DateTimeOffset From, DateTimeOffset To, TimelineRange Scale)
{
    /// <summary>The maximum number of timeline axis labels that fit on a phone.</summary>
    private const int MaxTicks = 4;

    private static readonly TimeSpan MinLength = TimeSpan.FromSeconds(1);

    /// <summary>The time axis scales that <see cref="TimelineRange.Auto"/> selects from, shortest first.</summary>
    private static readonly TimelineRange[] AutoScales =
    [
        .. new[] { 5, 15, 30, 60, 120 }.Select(seconds => TimelineRange.Auto with
        {
            Length = TimeSpan.FromSeconds(seconds * MaxTicks),
            Tick = TimeSpan.FromSeconds(seconds),
            Format = seconds < 60 ? "HH:mm:ss" : "HH:mm",
        }),
        TimelineRange.Auto,
    ];

    /// <summary>
    /// Returns the interval that the timeline shows in a page view. A fixed timeline range always has its full length.
    /// <see cref="TimelineRange.Auto"/> omits the leading time for which there is no data, so a newly started election
    /// fills the timeline.
    /// </summary>
    public static TimelineWindow Create(
        LeadershipTimeline timeline, IReadOnlyList<JobState> jobs, PageView view, DateTimeOffset now)
    {
        var range = view.Range;
        var end = view.At is { } at && at + range.Length / 2 < now ? at + range.Length / 2 : now;
        var dataStart = range == TimelineRange.Auto ? FindDataStart(timeline, jobs, end - range.Length, end) : null;
        // The past time that the user selected must stay visible on the timeline even if there is no data for it.
        if (view.At < dataStart)
            dataStart = view.At;

        var scale = dataStart is { } first ? AutoScales.First(s => s.Length >= end - first) : range;
        var to = view.At is null ? LiveEnd(timeline, scale, now) : end;
        var from = dataStart ?? to - scale.Length;
        return new TimelineWindow(to - from < MinLength ? to - MinLength : from, to, scale);
    }

    /// <summary>
    /// Returns the time of the first known election state or job run in an interval, or null if there is none or the
    /// data reaches back to the start of the interval.
    /// </summary>
    private static DateTimeOffset? FindDataStart(
        LeadershipTimeline timeline, IReadOnlyList<JobState> jobs, DateTimeOffset from, DateTimeOffset to)
    {
        var states = timeline.Between(from, to).Where(s => s.Kind != SegmentKind.Unknown).Select(s => s.From);
        var runs = jobs.SelectMany(j => j.LastRuns).Select(r => r.Started).Where(t => t >= from && t <= to);
        var start = states.Concat(runs).Min(t => (DateTimeOffset?)t);
        // If the data covers the whole interval, the automatic timeline range slides like a fixed one.
        return start > from ? start : null;
    }

    /// <summary>
    /// Returns the right edge of a live timeline. The edge advances in steps, because every move changes the whole
    /// timeline, which must then be sent to the browser. A change of the election's state since the last step is shown
    /// immediately.
    /// </summary>
    private static DateTimeOffset LiveEnd(LeadershipTimeline timeline, TimelineRange scale, DateTimeOffset now)
    {
        var lastStep = new DateTimeOffset(now.UtcTicks / scale.Step.Ticks * scale.Step.Ticks, TimeSpan.Zero);
        return timeline.Segments[^1].From < lastStep ? lastStep : now;
    }
}
