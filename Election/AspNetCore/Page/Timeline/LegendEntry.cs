using System.ComponentModel;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// An entry in a lane's legend: the total time of one leader, of the gaps, or of the periods without data.
/// </summary>
/// <param name="Kind">The kind of the segments.</param>
/// <param name="Node">The leader, or null for the other kinds.</param>
/// <param name="Length">The total duration of the segments.</param>
/// <param name="Count">The number of segments.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LegendEntry(SegmentKind Kind, string? Node, TimeSpan Length, int Count)
{
    /// <summary>
    /// Creates the legend: the leaders by name, then the leaderless time, then the time without data.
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
