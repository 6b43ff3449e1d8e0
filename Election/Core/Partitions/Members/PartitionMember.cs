namespace AspireElection.Partitions;

/// <summary>A node of a partitioned service, with its latest report.</summary>
/// <param name="Id">The identity of the node.</param>
/// <param name="Report">The node's latest report.</param>
/// <param name="ReportedAt">When the store received the report, by the store's clock.</param>
/// <param name="IsPlanner">Whether the node leads the planning election.</param>
internal sealed record PartitionMember(CandidateId Id, NodeReport Report, DateTimeOffset ReportedAt, bool IsPlanner);

internal static class PartitionMembers
{
    /// <summary>
    /// Returns the node that holds a slot, or null. If several say so, the latest report wins, because a crashed owner
    /// never withdraws its last one.
    /// </summary>
    public static PartitionMember? HolderOf(this IReadOnlyList<PartitionMember> members, int slot)
    {
        PartitionMember? holder = null;
        for (var i = 0; i < members.Count; i++)
        {
            var isLatest = holder is null || members[i].ReportedAt > holder.ReportedAt;
            if (isLatest && members[i].Report.StateOf(slot).IsHeld())
                holder = members[i];
        }

        return holder;
    }

    /// <summary>Returns the node ID, qualified if several nodes have it, as replicas on one machine do.</summary>
    public static string LabelOf(this IReadOnlyList<PartitionMember> members, CandidateId node) =>
        members.Count(member => member.Id.NodeId == node.NodeId) > 1 ? NodeLabels.Qualify(node) : node.NodeId;

    /// <summary>Whether exactly one node, apart from the owner, is in the queue for a slot.</summary>
    public static bool HasOnlyWaiter(
        this IReadOnlyList<PartitionMember> members, int slot, CandidateId waiter, CandidateId owner) =>
        members.All(member =>
            member.Id == owner || (member.Report.StateOf(slot) is SlotState.Waiting) == (member.Id == waiter));
}
