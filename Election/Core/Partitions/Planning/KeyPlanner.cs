using System.Text.Json;
using AspireElection.Jobs;
using AspireElection.Telemetry;

namespace AspireElection.Partitions;

/// <summary>
/// Records what the listings of a key source show during one term of the planning election: when keys begin, end,
/// appear and disappear. The partitions of a cron job derive their occurrences from that.
/// </summary>
internal sealed class KeyPlanner(PartitionService service, Term term, PlanLedger ledger, LocalPartitions local)
{
    /// <summary>Together with the plan, this stays within every store's limit.</summary>
    private const int MaxRemovedLength = 256 * 1024;

    /// <summary>The characters of a removed key's entry, apart from the key.</summary>
    private const int RemovalLength = 40;

    /// <summary>An owner reads the plan and records its partition well within this time.</summary>
    private static readonly TimeSpan ApplyTime = TimeSpan.FromMinutes(1);

    /// <summary>Since when each key with an absence has been held without interruption.</summary>
    private Dictionary<(string Key, DateTimeOffset AbsentAt), long> _heldSince = [];
    private HashSet<string> _applied = [];
    private DateTimeOffset? _confirmedAt;

    /// <summary>The number of absences that owners have applied, and that the next plan forgets.</summary>
    public int AppliedCount => _applied.Count;

    private TimeProvider Clock => service.Context.Clock;

    private JobSchedule? Cron => service.Definition.TracksListings ? service.Definition.Work.Schedule : null;

    private DateTimeOffset? LastListedAt =>
        _confirmedAt > ledger.ListedAt ? _confirmedAt : ledger.ListedAt ?? _confirmedAt;

    public void Observe(IReadOnlyList<PartitionMember> members)
    {
        var plan = ledger.Plan;
        if (_heldSince.Count == 0 && plan?.Listings.Values.Any(listing => listing.AbsentAt is not null) != true)
            return;

        var held =
            from slot in plan!.Keys.Index()
            let absentAt = slot.Item is null ? null : plan.Listings.GetValueOrDefault(slot.Item)?.AbsentAt
            where absentAt is not null && members.HolderOf(slot.Index) is not null
            select (Key: slot.Item!, AbsentAt: absentAt.Value);
        _heldSince = held.ToDictionary(key => key, key => _heldSince.GetValueOrDefault(key, Clock.GetTimestamp()));
        var time = ApplyTime + service.Times.PlanReadPeriod;
        _applied = [.. _heldSince.Where(key => Clock.GetElapsedTime(key.Value) > time).Select(key => key.Key.Key)];
    }

    /// <summary>Returns the plan with the keys of a successful call, or the same instance if nothing changes.</summary>
    public PartitionPlan Apply(PartitionPlan stored, IReadOnlyDictionary<string, PartitionKey> keys, DateTimeOffset at)
    {
        var now = Truncate(service.Work.Clock.GetUtcNow())!.Value;
        var cron = Cron;
        var known = stored.Keys.ToHashSet();
        var listings = keys.Values
            .Select(key => (key.Key, Listing: Describe(stored, key, isNew: !known.Contains(key.Key), now)))
            .Where(entry => entry.Listing != KeyListing.None)
            .ToDictionary();
        var keyed = stored.WithKeys(keys.Keys.ToHashSet());
        var isSame = ReferenceEquals(keyed, stored) && stored.ListedAt is null == cron is null &&
            stored.OwedSince is not null == cron is { OwesOccurrences: true } &&
            listings.Count == stored.Listings.Count && listings.All(stored.Listings.Contains);
        return isSame ? stored : keyed with
        {
            Listings = listings,
            ListedAt = cron is null ? null : at,
            CreatedAt = cron is not null && ledger.Plan is null ? now : stored.CreatedAt,
            OwedSince = cron is { OwesOccurrences: true } ? stored.OwedSince ?? now : null,
        };
    }

    /// <summary>Stores the keys that a plan will remove, so that a crash between the writes loses none.</summary>
    public async Task RecordRemovalsAsync(PartitionPlan next, CancellationToken cancellationToken)
    {
        var keys = ledger.Plan?.Keys.Except(next.Keys).OfType<string>().ToList() ?? [];
        if (keys.Count == 0 || Cron is null)
            return;

        var now = service.Work.Clock.GetUtcNow();
        var removed = ledger.Removed.ToDictionary();
        var length = removed.Keys.Sum(LengthOf);
        foreach (var key in keys.TakeWhile(key => (length += LengthOf(key)) <= MaxRemovedLength))
            removed[key] = now;

        var count = removed.Count - ledger.Removed.Count;
        try
        {
            await ledger.WriteRemovedAsync(term, removed, cancellationToken);
        }
        catch (Exception exception) when (LedgerDetails.IsLedgerFull(exception))
        {
            count = 0;
        }

        var context = service.Context;
        if (count < keys.Count)
            PartitionLog.RemovalsUntracked(context.Logger, context.Election, service.Name, keys.Count - count);
    }

    /// <summary>Notes that the stored plan has a call's keys, and forgets removed keys with nothing left.</summary>
    public async Task OnPlannedAsync(KeyCall? call, CancellationToken cancellationToken)
    {
        if (call?.List.Keys is not null && Cron is { } cron && ledger.ListedAt is { } listedAt)
        {
            _confirmedAt = call.StartedAt;
            if (cron.NextAfter(listedAt) <= call.StartedAt)
                await ledger.WriteListedAtAsync(term, call.StartedAt, cancellationToken);
        }

        var remaining = ledger.Removed.Where(key => local.Find(key.Key) is not { IsSettledRemoval: true })
            .ToDictionary();
        if (remaining.Count < ledger.Removed.Count)
            await ledger.WriteRemovedAsync(term, remaining, cancellationToken);
    }

    private static int LengthOf(string key) => JsonEncodedText.Encode(key).EncodedUtf8Bytes.Length + RemovalLength;

    private KeyListing Describe(PartitionPlan stored, PartitionKey key, bool isNew, DateTimeOffset now)
    {
        var earlier = stored.Listings.GetValueOrDefault(key.Key, KeyListing.None);
        // The first plan does not know since when its keys have been listed.
        var isAdded = isNew && ledger.Plan is not null;
        var listing = new KeyListing { ListedSince = isAdded ? now : earlier.ListedSince };
        if (Cron is null)
            return listing;

        var endsLater = earlier.Ends is not null && !(key.Ends <= earlier.Ends);
        var beginsEarlier = earlier.Begins > LastListedAt && !(key.Begins >= earlier.Begins);
        // After a loss of data, a partition without a record would repeat all occurrences since its absence.
        var isForgotten = _applied.Contains(key.Key) || !ledger.IsIntact;
        var absentAt = isForgotten ? null : earlier.AbsentAt;
        return listing with
        {
            AbsentAt = Truncate(isNew || endsLater || beginsEarlier ? LastListedAt ?? now : absentAt),
            Begins = key.Begins,
            Ends = key.Ends,
        };
    }

    private static DateTimeOffset? Truncate(DateTimeOffset? time) =>
        time is null ? null : DateTimeOffset.FromUnixTimeMilliseconds(time.Value.ToUnixTimeMilliseconds());
}
