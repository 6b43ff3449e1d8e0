using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>A cron occurrence that was closed without a success.</summary>
/// <param name="Time">See <see cref="JobContext.ScheduledTime"/>.</param>
/// <param name="Outcome">As in <see cref="PastRun.Outcome"/>. In a change, a success removes the time.</param>
/// <param name="Attempts">The number of attempts that have started.</param>
internal sealed record UnfinishedRun(DateTimeOffset Time, string Outcome, int Attempts)
{
    public const int Kept = 20;

    [JsonIgnore]
    public bool IsPlausible => JobState.NullIfImplausible(Time) is not null && Attempts is >= 0 and < int.MaxValue &&
        Outcome is PastRun.Done or PastRun.Failed or PastRun.Interrupted or PastRun.Missed or PastRun.Canceled;

    public static UnfinishedRun Of(PastRun entry) => new(entry.ScheduledTime!.Value, entry.Outcome, entry.Attempts);

    /// <summary>
    /// Adds or replaces the entry for a time. A full list drops its oldest entry, but for a run that had an attempt, it
    /// first drops those that had none.
    /// </summary>
    public static IReadOnlyList<UnfinishedRun> Add(IReadOnlyList<UnfinishedRun> runs, UnfinishedRun added)
    {
        var all = Remove(runs, added.Time).Append(added);
        var kept = all.OrderBy(run => added.Attempts > 0 && run.Attempts > 0).ThenBy(run => run.Time).TakeLast(Kept);
        return [.. kept.OrderBy(run => run.Time)];
    }

    /// <summary>Returns the same list if it lacks the time, so that a healthy job has nothing to record.</summary>
    public static IReadOnlyList<UnfinishedRun> Remove(IReadOnlyList<UnfinishedRun> runs, DateTimeOffset time) =>
        runs.Any(run => run.Time == time) ? [.. runs.Where(run => run.Time != time)] : runs;

    public static IReadOnlyList<UnfinishedRun> Apply(IReadOnlyList<UnfinishedRun> runs, UnfinishedRun change) =>
        change.Outcome == PastRun.Done ? Remove(runs, change.Time) : Add(runs, change);
}
