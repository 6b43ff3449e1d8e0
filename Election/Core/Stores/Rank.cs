namespace AspireElection;

/// <summary>Who comes first: the higher priority, then the lower node id, then the lower incarnation, both in byte order.</summary>
internal static class Rank
{
    public static int Compare(int priority, CandidateId id, int otherPriority, CandidateId other) =>
        Compare(priority, id.NodeId, otherPriority, other.NodeId) ?? string.CompareOrdinal(id.Incarnation, other.Incarnation);

    /// <summary>Null for a tie.</summary>
    public static int? Compare(int priority, string? nodeId, int otherPriority, string? otherNodeId) =>
        priority != otherPriority ? otherPriority.CompareTo(priority)
        : nodeId != otherNodeId ? string.CompareOrdinal(nodeId, otherNodeId)
        : null;

    public static Member[] Ranked(this IEnumerable<Member> members)
    {
        Member[] ranked = [.. members];
        Array.Sort(ranked, static (one, other) => Compare(one.Priority, one.Id, other.Priority, other.Id));
        return ranked;
    }
}
