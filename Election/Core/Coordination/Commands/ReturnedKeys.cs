using AspireElection.Partitions;

namespace AspireElection.Jobs;

/// <summary>The keys that the source of a partitioned job currently returns.</summary>
/// <param name="Keys">The keys with their times, zones and pauses.</param>
/// <param name="Plan">The stored plan, which knows since when they have been returned, or null.</param>
internal sealed record ReturnedKeys(IReadOnlyDictionary<string, PartitionKey> Keys, PartitionPlan? Plan)
{
    private readonly HashSet<string?> _planned = [.. Plan?.Keys ?? []];

    public static ReturnedKeys None { get; } = new(new Dictionary<string, PartitionKey>(), null);

    /// <summary>Whether a key existed at the time of an occurrence.</summary>
    public bool ExistedAt(RunTarget target, DateTimeOffset time)
    {
        if (target.Source is not { } key)
            return true;

        if (!key.Includes(time))
            return false;

        // The plan of a job that is newer than the occurrence says nothing about that time.
        if (key.Begins is not null || Plan is null || Plan.CreatedAt > time)
            return true;

        // The plan knows only when a key was last added.
        if (target.Observed.FirstListedAt <= time)
            return true;

        return _planned.Contains(key.Key) && !(Plan.ListingOf(key.Key).ListedSince > time);
    }
}
