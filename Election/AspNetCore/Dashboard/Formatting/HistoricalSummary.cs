using System.ComponentModel;
using AspireElection.Dashboard.Timeline;

namespace AspireElection.Dashboard.Formatting;

/// <summary>Describes the state of an election at a past time.</summary>
/// <param name="Condition">The election's condition at the selected past time.</param>
/// <param name="Headline">The headline, which names the leader.</param>
/// <param name="Detail">How long the term or the leaderless period lasted, and what followed it.</param>
/// <param name="Title">The title of the browser tab.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HistoricalSummary(Condition Condition, string Headline, string Detail, string Title)
{
    public static HistoricalSummary Create(
        string election, LeadershipTimeline timeline, DateTimeOffset at, DateTimeOffset now)
    {
        var segment = timeline.At(at);
        var next = timeline.Segments.FirstOrDefault(s => s.From >= segment.To && s != segment);
        var when = $"At {DisplayFormat.Time(at, now)} UTC";
        var since = segment.From == DateTimeOffset.MinValue ? "" : $" since {DisplayFormat.Time(segment.From, now)}";
        return segment.Kind switch
        {
            SegmentKind.Led => new(
                Condition.Healthy,
                $"{when}, {segment.Node} had led {election} in term {segment.Term}{since}.",
                next is null
                    ? $"It is still the leader after {DisplayFormat.Duration(now - segment.From)}."
                    : $"{DescribeEnd(segment, next, now)} {DescribeNext(next)}",
                $"{segment.Node} led · {DisplayFormat.Time(at, now)} · {election}"),
            SegmentKind.Leaderless => new(
                Condition.Leaderless,
                $"{when}, {election} had been without a " +
                $"leader{since}{(segment.Reason.Length > 0 ? $": {segment.Reason}" : "")}.",
                next is null ? $"There is still no leader after {DisplayFormat.Duration(now - segment.From)}."
                    : $"The gap lasted {TransitionText.ShortDuration(segment.Length)}, " +
                      $"until {DisplayFormat.Time(segment.To, now)}. {DescribeNext(next)}",
                $"no leader · {DisplayFormat.Time(at, now)} · {election}"),
            _ => new(
                Condition.Loading,
                $"The leader of {election} at {DisplayFormat.Time(at, now)} UTC is unknown because {segment.Reason}.",
                (segment.Node is { } node
                    ? $"{node} led in term {segment.Term}{since}, " +
                      "but the end of that term is unknown. "
                    : "")
                    + (next is null
                        ? "There is no later data."
                        : $"Data is available from {DisplayFormat.Time(segment.To, now)}. {DescribeNext(next)}"),
                $"no data · {DisplayFormat.Time(at, now)} · {election}"),
        };
    }

    private static string DescribeEnd(TimelineSegment segment, TimelineSegment next, DateTimeOffset now) =>
        $"The term lasted {DisplayFormat.Duration(segment.Length)}, until {DisplayFormat.Time(next.From, now)}.";

    private static string DescribeNext(TimelineSegment next) => next.Kind switch
    {
        SegmentKind.Led => $"Then {next.Node} became leader in term {next.Term}.",
        SegmentKind.Leaderless =>
            "Then there was no leader for " +
            $"{TransitionText.ShortDuration(next.Length)}{(next.Reason.Length > 0 ? $": {next.Reason}" : "")}.",
        _ => $"The next leader is unknown because {next.Reason}.",
    };
}
