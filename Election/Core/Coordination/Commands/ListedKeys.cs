using AspireElection.Partitions;

namespace AspireElection.Jobs;

/// <summary>The current keys of a partitioned job.</summary>
/// <param name="Keys">The keys with their times.</param>
/// <param name="Plan">The stored plan, which knows since when they have been listed, or null.</param>
internal sealed record ListedKeys(IReadOnlyDictionary<string, PartitionKey> Keys, PartitionPlan? Plan)
{
    public static ListedKeys None { get; } = new(new Dictionary<string, PartitionKey>(), null);

    /// <summary>Returns the keys that had a cron occurrence, or all if there is none, and names the others.</summary>
    public (List<string> Keys, RunSelection Selection) Select(DateTimeOffset? occurrence, List<ObservedJob> observed)
    {
        // The plan knows only when a key was last added.
        var known = observed.Where(each => each.FirstListedAt <= occurrence).Select(each => each.Commands.Key)
            .ToHashSet();
        var planned = Plan?.Keys.ToHashSet();
        var omitted = Keys.Values.Where(key => occurrence is { } time && !Existed(key, time)).Select(key => key.Key);
        var selection = new RunSelection { OmittedKeys = [.. omitted.Order(StringComparer.Ordinal)] };
        return ([.. Keys.Keys.Except(selection.OmittedKeys)], selection);

        bool Existed(PartitionKey key, DateTimeOffset time)
        {
            if (!key.Includes(time))
                return false;

            // The listings of a job that is newer than the occurrence say nothing about that time.
            if (key.Begins is not null || Plan is null || Plan.CreatedAt > time || known.Contains(key.Key))
                return true;

            return planned!.Contains(key.Key) && !(Plan.ListingOf(key.Key).ListedSince > time);
        }
    }
}
