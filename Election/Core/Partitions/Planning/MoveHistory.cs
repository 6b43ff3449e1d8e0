namespace AspireElection.Partitions;

/// <summary>Summarizes which partitions have changed their holder, for display.</summary>
internal sealed class MoveHistory(Roster roster)
{
    /// <summary>The partitions of one handover or failover are reported over a few ticks.</summary>
    private static readonly TimeSpan MergeWindow = TimeSpan.FromSeconds(3);

    private Dictionary<string, CandidateId> _holders = [];

    /// <summary>Returns the changes of holder that the nodes have reported since <see cref="Remember"/>.</summary>
    public List<PartitionMove> Find(PartitionPlan plan, DateTimeOffset now) =>
    [
        .. Slots(plan).Where(slot => slot is { Before: { } from, Now: { } to } && from != to)
            .CountBy(slot => (
                From: slot.Before!.Value,
                To: slot.Now!.Value,
                IsFailover: !slot.IsMoving && HasFailed(slot.Before.Value)))
            .Select(same => new PartitionMove(now, same.Key.From, same.Key.To, same.Value, same.Key.IsFailover)),
    ];

    /// <param name="plan">The plan that was passed to <see cref="Find"/>.</param>
    public void Remember(PartitionPlan plan) => _holders = Slots(plan)
        .Where(slot => (slot.Now ?? slot.Before) is not null)
        .ToDictionary(slot => slot.Key, slot => (slot.Now ?? slot.Before)!.Value);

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
    private bool HasFailed(CandidateId node) =>
        roster.Lists(node) && roster.Find(node) is not { Report.IsAvailable: false };

    private IEnumerable<(string Key, CandidateId? Before, CandidateId? Now, bool IsMoving)> Slots(PartitionPlan plan) =>
        from slot in Enumerable.Range(0, plan.Keys.Count)
        let key = plan.Keys[slot]
        where key is not null
        let planned = plan.Assignments[slot]
        let holder = roster.Responsive.HolderOf(slot)
        select (
            key,
            _holders.TryGetValue(key, out var known) ? known : InferLastHolder(planned, holder),
            holder?.Id,
            planned.IsMoving);

    /// <summary>
    /// A new planner has only the stored plan, which already names the next owner of a stopping node's partitions.
    /// </summary>
    private static CandidateId? InferLastHolder(Assignment planned, PartitionMember? holder) =>
        holder is { Report.IsAvailable: false } ? holder.Id : planned.Owner;
}
