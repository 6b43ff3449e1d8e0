using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// Finds out which listings with an <see cref="KeyListing.AbsentAt"/> their partitions have recorded. A partition can
/// be held back for hours, so each record is read with a backoff. Not thread-safe.
/// </summary>
internal sealed class AbsenceTracker(PartitionService service, PlanLedger ledger)
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(5);

    private readonly PartitionRecords _records =
        new(service.Context.Store, service.Context.Election, service.Name, service.Context.Clock);

    private Dictionary<string, Absence> _absences = [];
    private (PartitionPlan?, object?, object?) _trackedFor;
    private bool _hasFoundMore;

    /// <summary>Increases when more listings are applied, but once for all reads that are due together.</summary>
    public int Revision { get; private set; }

    private TimeProvider Clock => service.Context.Clock;

    public bool IsApplied(string key, KeyListing listing) =>
        _absences.GetValueOrDefault(key) is { IsApplied: true } absence && absence.Listing == listing;

    /// <summary>Reads one batch of the records that are due, and returns whether more are.</summary>
    /// <param name="keys">The keys that the next plan will have, or null if they are unknown.</param>
    /// <param name="cancellationToken">Cancels the reads.</param>
    public async Task<bool> CheckAsync(
        IReadOnlyDictionary<string, PartitionKey>? keys, CancellationToken cancellationToken)
    {
        Track(keys);
        var now = Clock.GetTimestamp();
        var due = _absences.Values.Where(each => !each.IsApplied && each.DueAt <= now).ToList();
        if (due.Count > 0)
            await ReadAsync([.. due.OrderBy(each => each.DueAt).Take(_records.ReadsPerRound)], cancellationToken);

        // Every node reads the plan that follows, so it waits for the last batch.
        if (due.Count > _records.ReadsPerRound)
            return true;

        if (_hasFoundMore)
            Revision++;

        _hasFoundMore = false;
        return false;
    }

    private static bool HasApplied(JobRecord record, KeyListing listing)
    {
        if (record.State is not { HasCronSchedule: true, Plan: { } plan })
            return false;

        if (plan.Begins != listing.Begins || plan.Ends != listing.Ends)
            return false;

        var hasMissedReturn = record.Backlog.IsRemoved && listing.RemovedAt is null;
        // A key that left and returned without an owner has its old times, but also its old position.
        var hasPassedAbsence = plan.Scheduled is { } next ? !(next < listing.ListedSince) : plan.Ends is not null;
        return !hasMissedReturn && hasPassedAbsence;
    }

    private static bool IsAboutToChange(KeyListing listing, PartitionKey? returned) => listing.RemovedAt is null
        ? returned is null || returned.Begins != listing.Begins || returned.Ends != listing.Ends
        : returned is not null;

    private void Track(IReadOnlyDictionary<string, PartitionKey>? keys)
    {
        var inputs = (ledger.Plan, (object?)ledger.Removed, (object?)keys);
        if (inputs == _trackedFor || ledger.Plan is not { } plan)
            return;

        _trackedFor = inputs;
        var earlier = _absences;
        _absences = [];
        foreach (var (key, listing) in plan.Listings.Concat(ledger.Removed).Where(e => e.Value.AbsentAt is not null))
        {
            if (!earlier.TryGetValue(key, out var absence) || absence.Listing != listing)
            {
                // By then, an owner no longer follows an older plan that the record could still match.
                var delay = service.Times.PlanReadPeriod;
                absence = new Absence(key, listing) { Delay = delay, DueAt = Clock.After(delay) };
            }

            // The record decides whether the change keeps this absence or begins another.
            if (keys is not null && IsAboutToChange(listing, keys.GetValueOrDefault(key)))
                absence.DueAt = long.MinValue;

            _absences[key] = absence;
        }
    }

    private async Task ReadAsync(Absence[] batch, CancellationToken cancellationToken)
    {
        foreach (var absence in batch)
        {
            absence.Delay = absence.Delay < MaxDelay / 2 ? absence.Delay * 2 : MaxDelay;
            absence.DueAt = Clock.After(absence.Delay);
        }

        JobRecord[] records;
        try
        {
            var keys = Array.ConvertAll(batch, absence => absence.Key);
            records = await _records.ReadRoundAsync(keys, hasFixedCount: false, needsHistory: false, cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // An unreadable record must not stop the planning. Its owner reports the error.
            return;
        }

        cancellationToken.ThrowIfCancellationRequested();
        foreach (var (absence, record) in batch.Zip(records))
        {
            absence.IsApplied = HasApplied(record, absence.Listing);
            _hasFoundMore |= absence.IsApplied;
        }
    }

    private sealed class Absence(string key, KeyListing listing)
    {
        public string Key => key;

        public KeyListing Listing => listing;

        public bool IsApplied { get; set; }

        public TimeSpan Delay { get; set; }

        public long DueAt { get; set; }
    }
}
