using System.ComponentModel;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// An entry in the timeline's legend: the total time of one leader, of the leaderless periods, or of the periods
/// without data.
/// </summary>
/// <param name="Kind">The kind of timeline segments that the legend entry sums up.</param>
/// <param name="Node">The leader, or null for leaderless periods and periods without data.</param>
/// <param name="Length">The total duration of the legend entry's timeline segments.</param>
/// <param name="Count">The number of timeline segments that the legend entry sums up.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LegendEntry(SegmentKind Kind, string? Node, TimeSpan Length, int Count)
{
    /// <summary>
    /// Creates the timeline's legend: the leaders by name, then the leaderless time, then the time without data.
    /// </summary>
    public static IReadOnlyList<LegendEntry> Create(Lane lane) =>
    [
        .. lane.Segments
            .GroupBy(s => (s.Kind, Node: s.Kind == SegmentKind.Led ? s.Node : null))
            .Select(g =>
                new LegendEntry(
                    g.Key.Kind, g.Key.Node, g.Aggregate(TimeSpan.Zero, (sum, s) => sum + s.Length), g.Count()))
            .OrderBy(s => s.Kind switch { SegmentKind.Led => 0, SegmentKind.Leaderless => 1, _ => 2 })
            .ThenBy(s => s.Node, StringComparer.Ordinal),
    ];
}
