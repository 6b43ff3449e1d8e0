using AspireElection.Partitions;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>One node's partitions of a service. Those that are running or have failed count as owned too.</summary>
internal sealed record NodeShare(string Node, int Owned, int Running, int Failed, bool AcceptsPartitions)
{
    /// <summary>Returns the share of each node by name. The incarnations of a restarted node share one entry.</summary>
    public static List<NodeShare> AllOf(PartitionMap map)
    {
        var owned = map.Partitions.Where(p => p.Owner is not null).ToLookup(p => p.Owner!.Value.NodeId);
        return
        [
            .. map.Nodes.GroupBy(member => member.Id.NodeId)
                .OrderBy(node => node.Key, StringComparer.Ordinal)
                .Select(node => new NodeShare(
                    PartitionText.Node(node.First().Id),
                    owned[node.Key].Count(),
                    owned[node.Key].Count(p => p.Status == PartitionStatus.Running),
                    owned[node.Key].Count(p => p.Status == PartitionStatus.Failed),
                    node.Any(member => member.Report.IsAvailable))),
        ];
    }
}
