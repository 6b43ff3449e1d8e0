using System.Collections.ObjectModel;
using System.Globalization;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>The nodes that campaign for one partition.</summary>
/// <param name="Owner">The node that holds the lease, or is to acquire it.</param>
/// <param name="Successor">The node that waits in the queue, so that it takes over without a new plan.</param>
/// <param name="IsMoving">Whether the owner is to release the lease once the successor is the only waiter.</param>
internal readonly record struct Assignment(CandidateId? Owner, CandidateId? Successor = null, bool IsMoving = false);

/// <summary>
/// Which nodes campaign for which partitions. Only the leases decide who owns a partition, so a wrong or stale plan
/// causes imbalance, never two owners.
/// </summary>
/// <param name="Version">Increases with each change.</param>
/// <param name="Count">The fixed number of partitions, or 0 for a key source.</param>
/// <param name="Keys">
/// The key in each slot. Reports refer to slots, so a key keeps its slot, and a removed key leaves null.
/// </param>
/// <param name="Assignments">The assignment of each slot.</param>
internal sealed record PartitionPlan(
    long Version, int Count, IReadOnlyList<string?> Keys, IReadOnlyList<Assignment> Assignments)
{
    public const int MaxMoves = 50;

    /// <summary>Whether the store lost its data so recently that a former owner may still trust its lease.</summary>
    public bool IsRecovering { get; init; }

    /// <summary>Why the last call of the key source failed, or null.</summary>
    public string? KeyError { get; init; }

    /// <summary>The times, the time zone and the pause of each key that has any.</summary>
    public IReadOnlyDictionary<string, KeyListing> Listings { get; init; } =
        ReadOnlyDictionary<string, KeyListing>.Empty;

    /// <summary>
    /// When the source returned these keys. Null unless the planner has recorded the listings of a cron job.
    /// </summary>
    public DateTimeOffset? ListedAt { get; init; }

    /// <summary>When such a job was first planned, or null if that is unknown.</summary>
    public DateTimeOffset? CreatedAt { get; init; }

    /// <inheritdoc cref="KeyListing.OwedSince"/>
    public DateTimeOffset? OwedSince { get; init; }

    /// <inheritdoc cref="KeyListing.FirstOwedAt"/>
    public DateTimeOffset? FirstOwedAt { get; init; }

    /// <inheritdoc cref="KeyListing.OwedUntil"/>
    public DateTimeOffset? OwedUntil { get; init; }

    /// <summary>The application of the node that wrote the plan, or null if that is unknown.</summary>
    public string? Application { get; init; }

    public IReadOnlyList<PartitionMove> Moves { get; init; } = [];

    /// <summary>The slots that have a key, in the order of <see cref="PartitionContext.Index"/>.</summary>
    public IEnumerable<int> OrderedSlots => Count > 0
        ? Enumerable.Range(0, Count)
        : Enumerable.Range(0, Keys.Count).Where(slot => Keys[slot] is not null)
            .OrderBy(slot => Keys[slot], StringComparer.Ordinal);

    public static PartitionPlan Unassigned(int count) => new(
        0,
        count,
        [.. Enumerable.Range(0, count).Select(index => index.ToString(CultureInfo.InvariantCulture))],
        new Assignment[count]);

    public KeyListing ListingOf(string key) =>
        WithOwing(Listings.GetValueOrDefault(key, KeyListing.None) with { HasTimes = ListedAt is not null });

    /// <summary>Returns a key as its source has last returned it.</summary>
    public PartitionKey KeyOf(string key)
    {
        var listing = ListingOf(key);
        return new(key, listing.Begins, listing.Ends) { TimeZone = listing.TimeZone, IsPaused = listing.IsPaused };
    }

    /// <summary>Adds to a key's listing when the job has owed its occurrences.</summary>
    public KeyListing WithOwing(KeyListing listing) =>
        listing with { OwedSince = OwedSince, FirstOwedAt = FirstOwedAt, OwedUntil = OwedUntil };

    /// <summary>Returns the first occurrence after a time, in the job's zone or in that of any key.</summary>
    public DateTimeOffset? NextOccurrence(JobSchedule cron, DateTimeOffset after) => Listings.Values
        .Select(listing => listing.TimeZone)
        .Append(null)
        .Distinct()
        .Min(zone => cron.InZone(zone)?.NextAfter(after));

    /// <summary>Adds and removes keys. Returns this instance if they are the same.</summary>
    public PartitionPlan WithKeys(IReadOnlySet<string> keys)
    {
        if (keys.SetEquals(Keys.OfType<string>()))
            return this;
        List<(string? Key, Assignment Assignment)> slots =
            [.. Keys.Zip(Assignments).Select(slot => slot.First is { } key && keys.Contains(key) ? slot : default)];
        // A slot that is freed now comes last, because the nodes' reports still describe its old key.
        var free = Enumerable.Range(0, PartitionElections.MaxPartitions)
            .Where(slot => slot >= Keys.Count || slots[slot].Key is null)
            .OrderBy(slot => slot < Keys.Count && Keys[slot] is not null)
            .ToList();
        foreach (var (key, slot) in keys.Except(Keys.OfType<string>()).Order(StringComparer.Ordinal).Zip(free))
        {
            if (slot == slots.Count)
                slots.Add(default);
            slots[slot] = (key, default);
        }

        return this with
        {
            Keys = [.. slots.Select(slot => slot.Key)],
            Assignments = [.. slots.Select(slot => slot.Assignment)],
            Listings = Listings.Where(entry => keys.Contains(entry.Key)).ToDictionary(),
        };
    }
}
