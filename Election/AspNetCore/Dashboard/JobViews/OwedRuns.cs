using AspireElection.Jobs;

namespace AspireElection.Dashboard.JobViews;

/// <summary>The owed runs of one time in one zone.</summary>
/// <param name="Time">The occurrence.</param>
/// <param name="Zone">The time zone in which it was due.</param>
/// <param name="Count">The number of runs, which is that of the partitions that owe it, or else 1.</param>
/// <param name="Keys">The keys of those partitions, or null.</param>
internal sealed record OwedRow(DateTimeOffset Time, TimeZoneInfo Zone, int Count, KeyNames? Keys);

/// <summary>The occurrences that a job has yet to catch up.</summary>
/// <param name="Rows">The oldest times, which run first.</param>
/// <param name="Count">The number of all owed runs.</param>
internal sealed record OwedRuns(IReadOnlyList<OwedRow> Rows, long Count)
{
    private const int MaxRows = 20;

    public static OwedRuns None { get; } = new([], 0);

    /// <summary>The number of later runs that are not in the rows.</summary>
    public long OmittedCount => Count - Rows.Sum(row => (long)row.Count);

    /// <param name="states">The state of the job with a null key, or those of its partitions.</param>
    public static OwedRuns Of(List<(string? Key, JobState State)> states)
    {
        // Most partitions owe the same range, whose times are therefore listed only once.
        var byRange = states.SelectMany(each => each.State.View.Owed, (each, range) => (Owner: each, Range: range))
            .ToLookup(each => each.Range, each => each.Owner);
        var times =
            from owners in byRange
            let zone = new OccurrenceZones(owners.First().State.View.Record).Of(owners.Key)
            from time in owners.Key.ListTimes().Take(MaxRows)
            group (Zone: zone, Owners: owners) by (Time: time, zone.Id) into same
            orderby same.Key.Time
            select same;
        var rows = times.Take(MaxRows).Select(same => CreateRow(
            same.Key.Time, same.First().Zone, [.. same.SelectMany(each => each.Owners, (_, owner) => owner.Key)]));
        return new([.. rows], states.Sum(each => each.State.OwedCount));
    }

    private static OwedRow CreateRow(DateTimeOffset time, TimeZoneInfo zone, List<string?> keys) =>
        new(time, zone, keys.Count, KeyNames.Of(keys));
}
