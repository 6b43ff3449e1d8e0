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
public sealed record Share(StretchKind Kind, string? Node, TimeSpan Length, int Count)
{
    /// <summary>
    /// Creates the legend: the leaders by name, then the leaderless time, then the time without data.
    /// </summary>
    public static IReadOnlyList<Share> Of(Lane lane) =>
    [
        .. lane.Stretches
            .GroupBy(s => (s.Kind, Node: s.Kind == StretchKind.Led ? s.Node : null))
            .Select(g => new Share(g.Key.Kind, g.Key.Node, g.Aggregate(TimeSpan.Zero, (sum, s) => sum + s.Length), g.Count()))
            .OrderBy(s => s.Kind switch { StretchKind.Led => 0, StretchKind.Leaderless => 1, _ => 2 }).ThenBy(s => s.Node, StringComparer.Ordinal),
    ];
}
