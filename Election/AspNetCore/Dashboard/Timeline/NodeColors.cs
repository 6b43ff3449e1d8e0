using System.ComponentModel;
using AspireElection.Dashboard.Watching;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.Timeline;

/// <summary>
/// Assigns each node of an election one color for all timelines and lists. The node's name is always shown next to its
/// color.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeColors
{
    /// <summary>The number of node colors in the style sheet. With more nodes, colors repeat.</summary>
    public const int Count = 8;

    private readonly List<string> _nodes;

    public NodeColors(MonitorSnapshot snapshot) => _nodes = [.. snapshot.History.Select(t => t.Node)
        .Concat(snapshot.Members.Select(m => m.Id.NodeId)).Append(snapshot.Leader?.NodeId ?? "")
        .Append(snapshot.Vacancy?.PreviousLeader?.NodeId ?? "")
        .Concat(snapshot.Partitioned.SelectMany(s => s.Map?.Nodes.Select(m => s.Map.Nodes.LabelOf(m.Id)) ?? []))
        .Where(n => n.Length > 0).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    /// <summary>Returns the CSS class of a node's color.</summary>
    public string ClassOf(string node) => $"n{Math.Max(0, _nodes.BinarySearch(node, StringComparer.Ordinal)) % Count}";
}
