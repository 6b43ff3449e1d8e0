using AspireElection.Jobs;
using AspireElection.Telemetry;

namespace AspireElection.Partitions;

/// <summary>
/// Records what a key source returns during one term of the planning election: when keys begin, end, appear and
/// disappear, and their zones and pauses. The partitions of a cron job derive their occurrences from that.
/// </summary>
internal sealed class KeyPlanner(PartitionService service, Term term, PlanLedger ledger, LocalPartitions local)
{
    /// <summary>Together with the plan, this stays within every store's limit.</summary>
    private const int MaxRemovedLength = 256 * 1024;

    /// <summary>The characters of a removed key's entry, apart from the key.</summary>
    private const int RemovalLength = 40;

    /// <summary>The offsets from UTC that a time zone can have: the quarter hours from -12:00 to +14:00.</summary>
    private static readonly TimeSpan[] ZoneOffsets =
        [.. Enumerable.Range(-12 * 4, (26 * 4) + 1).Select(quarters => TimeSpan.FromMinutes(15 * quarters))];

    private readonly AbsenceTracker _absences = new(service, ledger);
    private DateTimeOffset? _confirmedAt;
    private (JobSchedule Cron, DateTimeOffset After, DateTimeOffset? Time)? _nextOccurrence;
    private (PartitionPlan?, object?, int) _supplementedFor;

    /// <summary>Increases when owners have applied absences, which the next plan forgets.</summary>
    public int Revision => _absences.Revision;

    private JobSchedule? Cron => service.Definition.TracksListings ? service.Definition.Work.Schedule : null;

    private DateTimeOffset? LastListedAt =>
        _confirmedAt > ledger.ListedAt ? _confirmedAt : ledger.ListedAt ?? _confirmedAt;

    /// <summary>The stored times have milliseconds.</summary>
    private DateTimeOffset Now => Truncate(service.Work.Clock.GetUtcNow());

    /// <summary>Reads some records of keys whose times may not be applied yet. Call it before planning.</summary>
    /// <returns>Whether more records are to be read.</returns>
    public Task<bool> CheckRecordsAsync(KeyCall? call, CancellationToken cancellationToken) =>
        Cron is null ? Task.FromResult(false) : _absences.CheckAsync(call?.List.Keys, cancellationToken);

    /// <summary>Returns the plan with the keys of a call, or the same instance if nothing changes.</summary>
    /// <param name="stored">The plan that the ledger has or has lost.</param>
    /// <param name="call">The latest call of the key source, or null. One that has failed changes no key.</param>
    public PartitionPlan Apply(PartitionPlan stored, KeyCall? call)
    {
        // After a loss of data, a partition without a record would repeat all occurrences since its absence.
        if (!ledger.IsIntact)
        {
            var remembered = stored.Listings.Select(entry => (entry.Key, entry.Value with { AbsentAt = null }));
            stored = stored with { Listings = remembered.ToDictionary() };
        }

        if (call?.List.Keys is not { } keys)
            return stored;

        var now = Now;
        var cron = Cron;
        var known = stored.Keys.ToHashSet();
        var listings = keys.Values
            .Select(key => (key.Key, Listing: Describe(stored, key, isNew: !known.Contains(key.Key), now)))
            .Where(entry => entry.Listing != KeyListing.None)
            .ToDictionary();
        var keyed = stored.WithKeys(keys.Keys.ToHashSet());
        var owedSince = cron is { OwesOccurrences: true } ? stored.OwedSince ?? now : (DateTimeOffset?)null;
        var hasStoppedOwing = owedSince is null && stored.FirstOwedAt is not null;
        var owedUntil = hasStoppedOwing ? stored.OwedUntil ?? now : (DateTimeOffset?)null;
        var hasSameKeys = ReferenceEquals(keyed, stored) &&
            listings.Count == stored.Listings.Count && listings.All(stored.Listings.Contains);
        var hasSameSchedule = stored.ListedAt is null == cron is null &&
            stored.OwedSince == owedSince && stored.OwedUntil == owedUntil;
        return hasSameKeys && hasSameSchedule ? stored : keyed with
        {
            Listings = listings,
            ListedAt = cron is null ? null : call.StartedAt,
            CreatedAt = cron is not null && ledger.Plan is null ? now : stored.CreatedAt,
            OwedSince = owedSince,
            FirstOwedAt = stored.FirstOwedAt ?? owedSince,
            OwedUntil = owedUntil,
        };
    }

    /// <summary>
    /// Stores a plan after its supplement and its removals. A crash between the writes then loses no key, and starts
    /// none without its zone and its pause.
    /// </summary>
    public async Task WriteAsync(PartitionPlan next, KeyCall? call, CancellationToken cancellationToken)
    {
        var leaving = DescribeRemovals(next);
        if (leaving.Count > 0 && Cron is not null)
            await RecordRemovalsAsync(next, leaving, call, cancellationToken);
        else
            await WriteSupplementAsync(next, leaving, call, cancellationToken);

        await ledger.WriteAsync(term, next, cancellationToken);
    }

    /// <summary>Notes that the stored plan has a call's keys, and forgets what removed keys no longer need.</summary>
    public async Task OnPlannedAsync(KeyCall? call, CancellationToken cancellationToken)
    {
        if (call?.List.Keys is not null && Cron is { } cron && ledger.ListedAt is { } listedAt)
        {
            _confirmedAt = call.StartedAt;
            if (NextOccurrenceInAnyZone(cron, listedAt) <= call.StartedAt)
                await ledger.WriteListedAtAsync(term, call.StartedAt, cancellationToken);
        }

        var remaining = ledger.Removed.Where(key => local.Find(key.Key) is not { IsSettledRemoval: true })
            .ToDictionary();
        if (remaining.Count < ledger.Removed.Count)
            await ledger.WriteRemovedAsync(term, remaining, cancellationToken);

        if (_supplementedFor != (ledger.Plan, ledger.Removed, Revision) && KnowsSettings(call))
        {
            await WriteSupplementAsync(ledger.Plan!, [], call, cancellationToken);
            _supplementedFor = (ledger.Plan, ledger.Removed, Revision);
        }
    }

    private static int LengthOf(KeyValuePair<string, KeyListing> removal)
    {
        var (key, listing) = removal;
        var settingsLength = KeySettings.Of(listing) == default ? 0 : SupplementFormat.LengthOfMember(key);
        var timesLength = listing.HasTimes ? SupplementFormat.LengthOfUnapplied(key) : 0;
        return PlanFormat.LengthOf(key) + RemovalLength + settingsLength + timesLength;
    }

    private static KeyListing WithoutTimes(KeyListing removal) =>
        KeySettings.Of(removal).ApplyTo(new() { RemovedAt = removal.RemovedAt });

    private static DateTimeOffset Truncate(DateTimeOffset time) =>
        DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds());

    private KeyListing Describe(PartitionPlan stored, PartitionKey key, bool isNew, DateTimeOffset now)
    {
        var earlier = (isNew ? ledger.Removed : stored.Listings).GetValueOrDefault(key.Key, KeyListing.None);
        // The first plan does not know since when its keys have been returned.
        var isAdded = isNew && ledger.Plan is not null;
        var listing = new KeyListing
        {
            ListedSince = isAdded ? now : earlier.ListedSince,
            TimeZone = key.TimeZone,
            IsPaused = key.IsPaused,
        };
        if (Cron is null)
            return listing;

        // A plan without listings says nothing about the earlier times.
        var hasOtherTimes = stored.ListedAt is not null && (key.Begins != earlier.Begins || key.Ends != earlier.Ends);
        var absentAt = FindUnappliedAbsence(key.Key, earlier);
        if (isNew || hasOtherTimes)
            absentAt ??= Truncate(LastListedAt ?? now);

        // The supplement is written first, so a pause ends with the following plan. Otherwise, the key could run
        // occurrences that its new times exclude.
        var staysPaused = !isNew && hasOtherTimes && earlier.IsPaused;
        return listing with
        {
            AbsentAt = absentAt,
            Begins = key.Begins,
            Ends = key.Ends,
            IsPaused = key.IsPaused || staysPaused,
        };
    }

    private DateTimeOffset? FindUnappliedAbsence(string key, KeyListing listing) =>
        ledger.IsIntact && !_absences.IsApplied(key, listing) ? listing.AbsentAt : null;

    /// <summary>A key whose times no owner has recorded keeps them, because it would lose its occurrences.</summary>
    private Dictionary<string, KeyListing> DescribeRemovals(PartitionPlan next)
    {
        Dictionary<string, KeyListing> removals = [];
        var now = Now;
        foreach (var key in ledger.Plan?.Keys.Except(next.Keys).OfType<string>() ?? [])
        {
            var listing = ledger.Plan!.Listings.GetValueOrDefault(key, KeyListing.None);
            var removal = listing with { RemovedAt = now, HasTimes = true };
            var keepsTimes = Cron is not null && FindUnappliedAbsence(key, listing) is not null;
            removals[key] = keepsTimes ? removal : WithoutTimes(removal);
        }

        return removals;
    }

    private async Task RecordRemovalsAsync(
        PartitionPlan next, Dictionary<string, KeyListing> leaving, KeyCall? call, CancellationToken cancellationToken)
    {
        var length = ledger.Removed.Sum(LengthOf);
        var tracked = leaving.TakeWhile(removal => (length += LengthOf(removal)) <= MaxRemovedLength).ToDictionary();
        try
        {
            await WriteSupplementAsync(next, KeepTimesOf(tracked), call, cancellationToken);
            await ledger.WriteRemovedAsync(term, ledger.Removed.Concat(tracked).ToDictionary(), cancellationToken);
        }
        catch (Exception exception) when (LedgerDetails.IsLedgerFull(exception))
        {
            tracked.Clear();
            await WriteSupplementAsync(next, KeepTimesOf(tracked), call, cancellationToken);
        }

        var context = service.Context;
        var untracked = leaving.Count - tracked.Count;
        if (untracked > 0)
            PartitionLog.RemovalsUntracked(context.Logger, context.Election, service.Name, untracked);

        Dictionary<string, KeyListing> KeepTimesOf(Dictionary<string, KeyListing> kept) => leaving.ToDictionary(
            entry => entry.Key, entry => kept.ContainsKey(entry.Key) ? entry.Value : WithoutTimes(entry.Value));
    }

    /// <summary>Other nodes may remember a supplement that the store has lost, and an empty one would end it.</summary>
    private bool KnowsSettings(KeyCall? call) => call?.List.Keys is not null || ledger.KnowsSupplement;

    private Task WriteSupplementAsync(
        PartitionPlan plan, Dictionary<string, KeyListing> leaving, KeyCall? call, CancellationToken cancellationToken)
    {
        if (!KnowsSettings(call))
            return Task.CompletedTask;

        var others = leaving.ToDictionary();
        foreach (var (key, removal) in ledger.Removed)
            others[key] = FindUnappliedAbsence(key, removal) is null ? WithoutTimes(removal) : removal;

        return ledger.WriteSupplementAsync(term, PlanSupplement.Of(plan, others), cancellationToken);
    }

    /// <summary>The next planner may add a key in a zone that no key has yet, so every offset counts.</summary>
    private DateTimeOffset? NextOccurrenceInAnyZone(JobSchedule cron, DateTimeOffset after)
    {
        if (_nextOccurrence is { } known && known.Cron == cron && known.After == after)
            return known.Time;

        var utc = cron.InZone(TimeZoneInfo.Utc.Id)!;
        // A time that daylight saving skips runs at the change, which only the real zones show.
        var time = ZoneOffsets.Select(offset => utc.NextAfter(after + offset) - offset)
            .Append(ledger.Plan!.NextOccurrence(cron, after))
            .Min();
        _nextOccurrence = (cron, after, time);
        return time;
    }
}
