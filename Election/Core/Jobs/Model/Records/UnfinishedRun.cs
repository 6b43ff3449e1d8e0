using System.Text.Json.Serialization;

namespace AspireElection.Jobs;

/// <summary>A cron occurrence that was closed without a success.</summary>
/// <param name="Time">See <see cref="JobContext.ScheduledTime"/>.</param>
/// <param name="Outcome">As in <see cref="PastRun.Outcome"/>. In a change, a success removes the time.</param>
/// <param name="Attempts">The number of attempts that have started.</param>
internal sealed record UnfinishedRun(DateTimeOffset Time, string Outcome, int Attempts)
{
    /// <summary>How many of the latest occurrences are stored and shown with their details.</summary>
    public const int Kept = 20;

    [JsonIgnore]
    public bool IsPlausible => JobState.NullIfImplausible(Time) is not null && Attempts is >= 0 and < int.MaxValue &&
        Outcome is PastRun.Done or PastRun.Failed or PastRun.Interrupted or PastRun.Missed or PastRun.Canceled;

    public static UnfinishedRun Of(PastRun entry) => new(entry.ScheduledTime!.Value, entry.Outcome, entry.Attempts);

    /// <summary>Adds, replaces or removes the entry for a time.</summary>
    public static IReadOnlyList<UnfinishedRun> Apply(IReadOnlyList<UnfinishedRun> runs, UnfinishedRun change)
    {
        var others = runs.Where(run => run.Time != change.Time);
        return [.. (change.Outcome == PastRun.Done ? others : others.Append(change)).OrderBy(run => run.Time)];
    }
}
