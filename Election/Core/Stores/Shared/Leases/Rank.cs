namespace AspireElection;

/// <summary>
/// Orders candidates by priority (highest first), then by node ID and incarnation (both ordinal, lowest first).
/// </summary>
internal static class Rank
{
    public static int Compare(int priority, CandidateId id, int otherPriority, CandidateId other) =>
        Compare(priority, id.NodeId, otherPriority, other.NodeId)
        ?? string.CompareOrdinal(id.Incarnation, other.Incarnation);

    /// <summary>Compares by priority and node ID. Returns null for a tie.</summary>
    public static int? Compare(int priority, string? nodeId, int otherPriority, string? otherNodeId)
    {
        if (priority != otherPriority)
            return otherPriority.CompareTo(priority);
        if (nodeId != otherNodeId)
            return string.CompareOrdinal(nodeId, otherNodeId);
        return null;
    }

    public static Member[] Ranked(this IEnumerable<Member> members)
    {
        Member[] ranked = [.. members];
        Array.Sort(ranked, static (one, other) => Compare(one.Priority, one.Id, other.Priority, other.Id));
        return ranked;
    }
}
