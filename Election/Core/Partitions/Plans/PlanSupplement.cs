using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>A key's time zone and pause. The default value has neither.</summary>
internal readonly record struct KeySettings(string? TimeZone, bool IsPaused)
{
    public static KeySettings Of(KeyListing listing) => new(listing.TimeZone, listing.IsPaused);

    public KeyListing ApplyTo(KeyListing listing) => listing with { TimeZone = TimeZone, IsPaused = IsPaused };
}

/// <summary>
/// The part of a plan that has a separate key in the ledger, because a planner of an earlier release drops what it does
/// not know from the plan and from the removed keys. It is written first, and fits the plans before and after it.
/// </summary>
/// <param name="Settings">The settings of each current or removed key that has any.</param>
/// <param name="Unapplied">The listings of the removed keys whose records may lack their times.</param>
/// <param name="FirstOwedAt">See <see cref="KeyListing.FirstOwedAt"/>.</param>
/// <param name="OwedUntil">See <see cref="KeyListing.OwedUntil"/>.</param>
internal sealed record PlanSupplement(
    Dictionary<string, KeySettings> Settings,
    Dictionary<string, KeyListing> Unapplied,
    DateTimeOffset? FirstOwedAt,
    DateTimeOffset? OwedUntil)
{
    public static PlanSupplement Empty { get; } = new([], [], null, null);

    /// <param name="plan">The plan.</param>
    /// <param name="others">The keys that are removed before or by that plan.</param>
    public static PlanSupplement Of(PartitionPlan plan, IReadOnlyDictionary<string, KeyListing> others)
    {
        var settings = others.ExceptBy(plan.Keys, entry => entry.Key)
            .Concat(plan.Listings)
            .Select(entry => (entry.Key, Settings: KeySettings.Of(entry.Value)))
            .Where(entry => entry.Settings != default);
        var unapplied = others.Where(entry => entry.Value.HasTimes);
        return new(settings.ToDictionary(), unapplied.ToDictionary(), plan.FirstOwedAt, plan.OwedUntil);
    }

    /// <summary>Returns a stored plan with what this supplement adds to it.</summary>
    public PartitionPlan Complete(PartitionPlan plan)
    {
        var listings = plan.Listings.ToDictionary();
        foreach (var key in plan.Keys.OfType<string>().Where(Settings.ContainsKey))
            listings[key] = Settings[key].ApplyTo(listings.GetValueOrDefault(key, KeyListing.None));

        return plan with
        {
            Listings = listings,
            FirstOwedAt = FirstOwedAt ?? plan.OwedSince,
            OwedUntil = plan.OwedSince is null ? OwedUntil : null,
        };
    }

    public KeyListing DescribeRemoval(string key, DateTimeOffset removedAt)
    {
        // An earlier release may have added the key and removed it again.
        var listing = Unapplied.TryGetValue(key, out var unapplied) && unapplied.RemovedAt == removedAt
            ? unapplied
            : new KeyListing { RemovedAt = removedAt };
        return Settings.GetValueOrDefault(key).ApplyTo(listing);
    }
}
