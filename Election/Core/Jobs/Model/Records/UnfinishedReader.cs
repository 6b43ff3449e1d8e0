namespace AspireElection.Jobs;

/// <summary>Combines a job's backlog with its other keys, which fail independently.</summary>
internal static class UnfinishedReader
{
    /// <summary>Only the last entry for a time counts, because a corrected clock can repeat an occurrence.</summary>
    public static bool HasSucceeded(IReadOnlyList<PastRun> history, DateTimeOffset time) =>
        history.LastOrDefault(entry => entry.ScheduledTime == time)?.HasSucceeded == true;

    /// <summary>Removes the successes that only the history shows, and finds the details of what remains.</summary>
    public static JobRecord WithBacklog(JobRecord record, Backlog backlog)
    {
        foreach (var time in backlog.IsEmpty ? [] : record.Runs.Select(run => run.ScheduledTime))
        {
            if (time is not null && HasSucceeded(record.Runs, time.Value))
                backlog = backlog.Remove(time.Value);
        }

        return record with { Backlog = backlog, Unfinished = Describe(record, backlog.ListLatest(UnfinishedRun.Kept)) };
    }

    /// <summary>An occurrence without recorded details takes them from the latest run, if there is one.</summary>
    public static UnfinishedList Describe(JobRecord record, IReadOnlyList<UnfinishedRun> times)
    {
        var latest = record.Runs.Count > 0 ? record.Runs[^1] : null;
        var origin = new PastRun
        {
            Started = latest?.Started ?? times.Select(run => run.Time).DefaultIfEmpty().Max(),
            Node = latest?.Node ?? "",
            Term = Math.Max(latest?.Term ?? 0, 1),
            Outcome = PastRun.Missed,
        };
        return record.Unfinished.With(times, record.Runs, origin);
    }

    /// <summary>Returns the latest entries, with a run that has not succeeded and is still being attempted.</summary>
    public static IReadOnlyList<PastRun> ForDisplay(JobRecord record)
    {
        var runs = record.Unfinished.Runs.Select(run => AddDetails(run, record.Runs));
        if (FindUnsuccessfulCurrentAttempt(record) is { } attempt)
        {
            // The attempt replaces the entry of its occurrence only if that has fewer attempts.
            runs = runs.Where(run => run.ScheduledTime != attempt.ScheduledTime || run.Attempts >= attempt.Attempts)
                .Append(attempt with { MissedCount = 0 });
        }

        var spans = record.Backlog.Listed.Ranges.Where(range => range.IsSpan).Select(Describe);
        var all = runs.Concat(spans).DistinctBy(run => run.ScheduledTime).OrderBy(run => run.ScheduledTime);
        return [.. all.TakeLast(UnfinishedRun.Kept)];
    }

    /// <summary>Counts what <see cref="ForDisplay"/> would return if it had no limit.</summary>
    public static long Count(JobRecord record) =>
        record.Backlog.Unfinished.Count + (FindOpenOccurrence(record) is null ? 0 : 1);

    /// <summary>Returns the last attempt of a current run that has not succeeded, unless the backlog has it.</summary>
    public static PastRun? FindOpenOccurrence(JobRecord record) =>
        FindUnsuccessfulCurrentAttempt(record) is { } attempt && !record.Backlog.Contains(attempt.ScheduledTime!.Value)
            ? attempt
            : null;

    /// <summary>Returns the last recorded attempt of a cron job's current occurrence, unless it succeeded.</summary>
    private static PastRun? FindUnsuccessfulCurrentAttempt(JobRecord record)
    {
        if (record.State is not { HasCronSchedule: true, Plan.Current: { IsScheduled: true } current })
            return null;

        var attempt = record.Runs.LastOrDefault(run => run.ScheduledTime == current.Time);
        return attempt is { HasSucceeded: false } ? attempt : null;
    }

    private static PastRun Describe(OccurrenceRange span) => new()
    {
        Started = span.First,
        ScheduledTime = span.Last,
        MissedCount = int.CreateSaturating(span.Count),
        Node = "",
        Term = 0,
        Outcome = span.Outcome,
    };

    /// <summary>The history has the whole entry for as long as it keeps the run.</summary>
    private static PastRun AddDetails(PastRun listed, IReadOnlyList<PastRun> history)
    {
        var whole = history.LastOrDefault(run =>
            run.ScheduledTime == listed.ScheduledTime && run.Started == listed.Started);
        return (whole ?? listed) with { Outcome = listed.Outcome, Attempts = listed.Attempts, MissedCount = 0 };
    }
}
