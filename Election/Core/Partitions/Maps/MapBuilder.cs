using System.Globalization;
using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>Combines a plan with the nodes' reports into a <see cref="PartitionMap"/>.</summary>
internal static class MapBuilder
{
    public static PartitionMap Build(
        PartitionRecords records,
        PartitionPlan? plan,
        IEnumerable<string> removedKeys,
        IReadOnlyList<PartitionMember> members,
        Commands commands)
    {
        PartitionState[] partitions = plan is null ? [] : [.. plan.OrderedSlots.Select(Describe)];
        PauseCommand?[] changes = [commands.Pause, commands.Disabling];
        return new PartitionMap(records.Service, partitions, plan is not { Count: 0 })
        {
            IsPaused = commands.IsPaused,
            Pause = commands.IsPaused ? commands.Pause : null,
            DisabledAt = commands.DisabledAt,
            ResumedAt = changes.Max(change => change is { IsPaused: false } ? change.At : (DateTimeOffset?)null),
            Moves = plan?.Moves ?? [],
            Nodes = members,
            Records = records,
            Plan = plan,
            RemovedKeys = [.. removedKeys.Order(StringComparer.Ordinal)],
            HasKeyError = plan?.KeyError is not null,
            Problems = plan is null || commands.DisabledAt is not null ? [] : [.. FindProblems(plan, members)],
        };

        PartitionState Describe(int slot, int index)
        {
            var (key, planned, holder) = (plan.Keys[slot]!, plan.Assignments[slot], members.HolderOf(slot));
            var listing = plan.Listings.GetValueOrDefault(key, KeyListing.None);
            var reported = holder?.Report.StateOf(slot);
            // The owner's report may be older than the pause.
            if (listing.IsPaused && reported is SlotState.Failed or SlotState.FailedEarlier)
                reported = SlotState.Owned;

            var status = reported switch
            {
                SlotState.Running => PartitionStatus.Running,
                SlotState.Failed or SlotState.FailedEarlier => PartitionStatus.Failed,
                SlotState.Owned => PartitionStatus.Owned,
                _ => members.Any(m => m.Id == planned.Owner) ? PartitionStatus.Assigned : PartitionStatus.Unassigned,
            };
            var isAsPlanned = holder?.Id == planned.Owner;
            return new PartitionState(key, index, status, holder?.Id)
            {
                OwnerAddress = holder?.Report.Address,
                Successor = isAsPlanned ? planned.Successor : planned.Owner,
                IsMoving = isAsPlanned && planned.IsMoving,
                TimeZone = listing.TimeZone,
                IsPaused = listing.IsPaused,
                HasFailedEarlier = reported == SlotState.FailedEarlier,
            };
        }
    }

    /// <summary>Explains why a node whose build has another count runs no partitions.</summary>
    public static string DescribeMismatch(int own, int stored) =>
        $"its build has {DescribeCount(own)}, but the store has {DescribeCount(stored)}. Restore the count, or pause " +
        "the service and deploy it under a new name";

    /// <summary>Explains why some partitions have no node, or returns null if there is room for all.</summary>
    public static string? FindShortage(PartitionPlan plan, IReadOnlyList<PartitionMember> members)
    {
        var count = plan.Count > 0 ? plan.Count : plan.Keys.Count(key => key is not null);
        var room = members.Sum(member => (long)member.Report.MaxPerNode);
        if (room >= count)
            return null;

        if (room == 0)
            return "No node is available to run the partitions.";

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{count - room} of {count} partitions do not run, because every node has reached " +
            $"{nameof(PartitionOptions.MaxPerNode)}. Add a node, or raise the limit.");
    }

    private static string DescribeCount(int count) =>
        count == 0 ? "a key source" : string.Create(CultureInfo.InvariantCulture, $"a count of {count}");

    private static IEnumerable<string> FindProblems(PartitionPlan plan, IReadOnlyList<PartitionMember> members)
    {
        if (plan.KeyError is { } error)
            yield return $"The key source failed, so the keys stay as they were: {error}";
        foreach (var member in members.Where(m => m.Report.Count != plan.Count))
        {
            yield return $"{members.LabelOf(member.Id)} runs no partitions: " +
                $"{DescribeMismatch(member.Report.Count, plan.Count)}.";
        }

        if (FindShortage(plan, members) is { } shortage)
            yield return shortage;
    }
}
