using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Partitions;
using AspireElection.Stores;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>Formats partitions for display. Keys and node names come from the store, so they are sanitized.</summary>
internal static class PartitionText
{
    private const int MaxNodeLength = 135;
    private const int MaxZoneLength = 64;

    public static string Node(PartitionMap map, CandidateId node) =>
        UntrustedText.Line(map.Nodes.LabelOf(node), MaxNodeLength);

    /// <summary>Returns the key as one line. A blank key is quoted, because it would be invisible.</summary>
    public static string Key(PartitionState partition, int maxLength = 200) =>
        UntrustedText.Line(
            string.IsNullOrWhiteSpace(partition.Key) ? $"\"{partition.Key}\"" : partition.Key, maxLength);

    /// <summary>Returns the key's time zone as one line, or null if it has the job's.</summary>
    public static string? Zone(PartitionState partition) => UntrustedText.Line(partition.TimeZone, MaxZoneLength);

    public static string Status(PartitionStatus status) => status switch
    {
        PartitionStatus.Running => "running",
        PartitionStatus.Owned => "owned",
        PartitionStatus.Failed => "failed",
        PartitionStatus.Assigned => "assigned",
        _ => "unassigned",
    };

    public static string Glyph(PartitionStatus status) => status switch
    {
        PartitionStatus.Running => "▶",
        PartitionStatus.Failed => "✕",
        PartitionStatus.Owned => "○",
        _ => "–",
    };

    /// <summary>Describes the state of a partition, for example <c>running on a, moving to b</c>.</summary>
    /// <param name="map">The map that has the partition.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="failure">Its error, or null if that has not been read.</param>
    public static string State(PartitionMap map, PartitionState partition, JobFailure? failure)
    {
        var pause = partition.IsPaused ? ", paused by the key source" : "";
        var zone = Zone(partition) is { } id ? $", time zone {id}" : "";
        return DescribeOwner(map, partition, failure) + pause + zone;
    }

    /// <summary>Summarizes a map, for example <c>12 partitions: 8 owned, 8 running, 4 unassigned</c>.</summary>
    public static string Summary(PartitionMap map)
    {
        var all = map.Partitions;
        (int Count, string Label)[] exceptions =
        [
            (Count(PartitionStatus.Failed), "failed"),
            (all.Count(p => p.IsPaused), "paused"),
            (all.Count(p => p.IsMoving), "moving"),
            (Count(PartitionStatus.Assigned), "waiting for a lease"),
            (Count(PartitionStatus.Unassigned), "unassigned"),
        ];
        return $"{DisplayFormat.Count(all.Count, "partition", "partitions")}: " +
            $"{all.Count(p => p.Owner is not null)} owned, {Count(PartitionStatus.Running)} running" +
            string.Concat(exceptions.Where(e => e.Count > 0).Select(e => $", {e.Count} {e.Label}"));

        int Count(PartitionStatus status) => all.Count(p => p.Status == status);
    }

    /// <summary>Counts all, the failed and the paused partitions: <c>12 partitions, 1 failed</c>.</summary>
    public static string Count(PartitionMap map)
    {
        var all = DisplayFormat.Count(map.Partitions.Count, "partition", "partitions");
        var failed = map.Partitions.Count(partition => partition.Status == PartitionStatus.Failed);
        var paused = map.Partitions.Count(partition => partition.IsPaused);
        return all + (failed == 0 ? "" : $", {failed} failed") + (paused == 0 ? "" : $", {paused} paused");
    }

    public static string Move(PartitionMap map, PartitionMove move) =>
        $"{DisplayFormat.Count(move.Count, "partition", "partitions")} " +
        $"from {Node(map, move.From)} to {Node(map, move.To)}";

    private static string DescribeOwner(PartitionMap map, PartitionState partition, JobFailure? failure)
    {
        var successor = partition.Successor is { } next ? Node(map, next) : null;
        if (partition.Owner is not { } owner)
        {
            return partition.Status == PartitionStatus.Assigned && successor is not null
                ? $"assigned to {successor}, which is waiting for the lease"
                : "unassigned";
        }

        var state = partition.Status switch
        {
            PartitionStatus.Owned when partition.IsPaused => $"owned by {Node(map, owner)}",
            PartitionStatus.Owned when map.IsPaused => $"owned by {Node(map, owner)}, paused",
            PartitionStatus.Owned => $"owned by {Node(map, owner)}, not running",
            PartitionStatus.Failed when partition.HasFailedEarlier && failure?.Node != owner.NodeId =>
                $"failed {(failure?.Node is { } node ? $"on {node}" : "earlier")}, now owned by {Node(map, owner)}",
            _ => $"{Status(partition.Status)} on {Node(map, owner)}",
        };
        return partition.IsMoving && successor is not null ? $"{state}, moving to {successor}" : state;
    }
}
