using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using AspireElection.Telemetry;

namespace AspireElection.Partitions;

/// <summary>The metrics of partitioned services. No attribute names a partition.</summary>
internal static class PartitionMetrics
{
    private static readonly ConcurrentDictionary<PartitionNode, bool> Nodes = [];

    private static readonly Counter<long> Moves = ElectionTelemetry.Meter.CreateCounter<long>(
        "election.partition.moves", "{partition}", "Number of partitions that changed their owner, by reason");

    private static readonly (SlotState State, string Name)[] Statuses =
        [(SlotState.Owned, "owned"), (SlotState.Running, "running"), (SlotState.Failed, "failed")];

    static PartitionMetrics()
    {
        ElectionTelemetry.Meter.CreateResettingGauge(
            "election.partitions", ObserveOwned, "{partition}", "Number of partitions that this node owns, by status");
        ElectionTelemetry.Meter.CreateResettingGauge(
            "election.partitions.unowned",
            ObserveUnowned,
            "{partition}",
            "Number of partitions without an owner, reported only by the planning node");
    }

    public static void Register(PartitionNode node) => Nodes[node] = true;

    public static void Unregister(PartitionNode node) => Nodes.TryRemove(node, out _);

    public static void CountMove(PartitionService service, PartitionMove move) =>
        Moves.Add(move.Count, TagsOf(service, "reason", move.IsFailover ? "failover" : "handover"));

    private static IEnumerable<Measurement<long>> ObserveOwned() =>
        from node in Nodes.Keys
        let states = node.Local.GetStates()
        from status in Statuses
        select new Measurement<long>(
            states.Count(state => (state.HasFailed() ? SlotState.Failed : state) == status.State),
            TagsOf(node.Service, "status", status.Name));

    private static IEnumerable<Measurement<long>> ObserveUnowned() =>
        from node in Nodes.Keys
        where node.IsPlanner
        select new Measurement<long>(node.Map.Partitions.Count(p => p.Owner is null), TagsOf(node.Service));

    private static TagList TagsOf(PartitionService service, string? key = null, string? value = null)
    {
        var tags = service.Context.Telemetry.CreateTags("election.job", service.Name);
        if (key is not null)
            tags.Add(key, value);
        return tags;
    }
}
