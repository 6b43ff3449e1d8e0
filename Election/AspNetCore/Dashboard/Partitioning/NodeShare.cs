using AspireElection.Partitions;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>One node's partitions of a service. Those that are running or have failed count as owned too.</summary>
internal sealed record NodeShare(string Node, int Owned, int Running, int Failed, bool AcceptsPartitions)
{
    public static List<NodeShare> AllOf(PartitionMap map)
    {
        var owned = map.Partitions.ToLookup(partition => partition.Owner);
        return
        [
            .. map.Nodes.Select(node => new NodeShare(
                PartitionText.Node(map, node.Id),
                owned[node.Id].Count(),
                owned[node.Id].Count(p => p.Status == PartitionStatus.Running),
                owned[node.Id].Count(p => p.Status == PartitionStatus.Failed),
                node.Report.IsAvailable)),
        ];
    }
}
