using AspireElection.Jobs;

namespace AspireElection.Dashboard.JobViews;

/// <summary>The owed runs of one time.</summary>
/// <param name="Time">The occurrence.</param>
/// <param name="Count">The number of runs, which is that of the partitions that owe it, or else 1.</param>
/// <param name="Keys">The keys of those partitions, or null.</param>
internal sealed record OwedRow(DateTimeOffset Time, int Count, KeyNames? Keys);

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
        var keysByRange = states.SelectMany(each => each.State.View.Owed, (each, range) => (each.Key, Range: range))
            .ToLookup(each => each.Range, each => each.Key);
        var rows = keysByRange
            .SelectMany(keys => keys.Key.ListTimes().Take(MaxRows), (keys, time) => (Keys: keys, Time: time))
            .GroupBy(each => each.Time, each => each.Keys)
            .OrderBy(time => time.Key)
            .Take(MaxRows)
            .Select(time => CreateRow(time.Key, [.. time.SelectMany(keys => keys)]));
        return new([.. rows], states.Sum(each => each.State.OwedCount));
    }

    private static OwedRow CreateRow(DateTimeOffset time, List<string?> keys) =>
        new(time, keys.Count, KeyNames.Of(keys));
}
