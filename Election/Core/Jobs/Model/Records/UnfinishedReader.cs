namespace AspireElection.Jobs;

/// <summary>Updates the list of unfinished occurrences from the other keys, which fail independently.</summary>
internal static class UnfinishedReader
{
    /// <summary>Completes the changes that the plan carries, and removes the successes in the history.</summary>
    public static UnfinishedList Complete(UnfinishedList stored, JobState? state, IReadOnlyList<PastRun> history)
    {
        var changes = state?.Plan?.UnfinishedChanges?.Where(change => change?.IsPlausible == true).ToList() ?? [];
        if (changes.Count == 0 && stored.Runs.Count == 0)
            return stored;

        var times = RemoveSuccesses(changes.Aggregate(stored.ListTimes(), UnfinishedRun.Apply), history);
        // An occurrence without recorded details takes them from the latest run, if there is one.
        var latest = history.Count > 0 ? history[^1] : null;
        var fallbackDetails = new PastRun
        {
            Started = latest?.Started ?? changes.Select(change => change.Time).DefaultIfEmpty().Max(),
            Node = latest?.Node ?? "",
            Term = Math.Max(latest?.Term ?? 0, 1),
            Outcome = PastRun.Missed,
        };
        return stored.With(times, history, fallbackDetails);
    }

    /// <summary>Only the last entry for a time counts, because a corrected clock can repeat an occurrence.</summary>
    public static IReadOnlyList<UnfinishedRun> RemoveSuccesses(
        IReadOnlyList<UnfinishedRun> times, IReadOnlyList<PastRun> history) =>
        [.. times.Where(run => history.LastOrDefault(entry => entry.ScheduledTime == run.Time)?.HasSucceeded != true)];

    /// <summary>Returns the stored entries, with a run that has not succeeded and is still being attempted.</summary>
    public static IReadOnlyList<PastRun> ForDisplay(JobRecord record)
    {
        IEnumerable<PastRun> runs = record.Unfinished.Runs;
        if (FindUnsuccessfulCurrentAttempt(record) is { } attempt)
        {
            // The attempt replaces the entry of its occurrence only if that has fewer attempts.
            runs = runs.Where(run => run.ScheduledTime != attempt.ScheduledTime || run.Attempts >= attempt.Attempts)
                .Append(attempt);
        }

        var kept = runs.DistinctBy(run => run.ScheduledTime)
            .OrderBy(run => run.Attempts > 0).ThenBy(run => run.ScheduledTime)
            .TakeLast(UnfinishedRun.Kept);
        return [.. kept.OrderBy(run => run.ScheduledTime).Select(run => AddDetails(run, record.Runs))];
    }

    /// <summary>Returns the last recorded attempt of a cron job's current occurrence, unless it succeeded.</summary>
    private static PastRun? FindUnsuccessfulCurrentAttempt(JobRecord record)
    {
        if (record.State is not { HasCronSchedule: true, Plan.Current: { IsScheduled: true } current })
            return null;

        var attempt = record.Runs.LastOrDefault(run => run.ScheduledTime == current.Time);
        return attempt is { HasSucceeded: false } ? attempt : null;
    }

    /// <summary>The history has the whole entry for as long as it keeps the run.</summary>
    private static PastRun AddDetails(PastRun listed, IReadOnlyList<PastRun> history)
    {
        var whole = history.LastOrDefault(run =>
            run.ScheduledTime == listed.ScheduledTime && run.Started == listed.Started);
        return (whole ?? listed) with { Outcome = listed.Outcome, Attempts = listed.Attempts, MissedCount = 0 };
    }
}
