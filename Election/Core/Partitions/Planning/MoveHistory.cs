namespace AspireElection.Partitions;

/// <summary>Summarizes the changes of owner between two plans, for display.</summary>
internal static class MoveHistory
{
    /// <summary>The partitions of one handover or failover are reported over a few ticks.</summary>
    private static readonly TimeSpan MergeWindow = TimeSpan.FromSeconds(3);

    /// <summary>Returns the moves that lead from the plan to the assignments.</summary>
    public static List<PartitionMove> Compare(
        PartitionPlan plan, IReadOnlyList<Assignment> next, Roster roster, DateTimeOffset now) =>
    [
        .. plan.Assignments.Zip(next, (before, after) => (Before: before, After: after))
            .Where(slot => slot is { Before.Owner: { } from, After.Owner: { } to } && from != to)
            .CountBy(slot => (
                From: slot.Before.Owner!.Value,
                To: slot.After.Owner!.Value,
                IsFailover: HasFailed(slot.Before, roster)))
            .Select(same => new PartitionMove(now, same.Key.From, same.Key.To, same.Value, same.Key.IsFailover)),
    ];

    public static List<PartitionMove> Append(IReadOnlyList<PartitionMove> history, List<PartitionMove> moves)
    {
        var all = history.ToList();
        foreach (var move in moves)
        {
            var earlier = all.FindLast(m =>
                (m.From, m.To, m.IsFailover) == (move.From, move.To, move.IsFailover) && move.At - m.At < MergeWindow);
            if (earlier is not null)
                all.Remove(earlier);
            all.Add(move with { Count = move.Count + (earlier?.Count ?? 0) });
        }

        return [.. all.TakeLast(PartitionPlan.MaxMoves)];
    }

    /// <summary>A node that stops in order first reports that it is unavailable, and then leaves the list.</summary>
    private static bool HasFailed(Assignment before, Roster roster) =>
        !before.IsMoving && roster.Lists(before.Owner!.Value) &&
        roster.Find(before.Owner) is not { Report.IsAvailable: false };
}
