namespace AspireElection.Jobs;

/// <summary>
/// Derives the backlog of a record whose plan has none. A release without backlogs keeps only a list of 20 occurrences,
/// from which it removes those that are resolved and those for which it has no room.
/// </summary>
internal static class BacklogUpgrade
{
    /// <summary>That release counts no more misses per downtime.</summary>
    private const int MaxCountedMisses = 1000;

    /// <param name="record">The record, with the list as that release has left it.</param>
    public static Backlog Convert(JobRecord record)
    {
        var copy = record.Copy ?? new(Term: 0, Backlog.None, Shown: 0);
        var listed = record.Unfinished.ListTimes();
        // A list that the store has lost shows no resolution.
        var shown = copy.Backlog.ListLatest(record.Unfinished.Term == 0 ? 0 : copy.Shown);
        var known = listed.Concat(shown).Concat(ListClosedSince(record, copy.Term))
            .DistinctBy(run => run.Time)
            .ToList();
        var absent = known.Skip(listed.Count).ToList();
        var survivors = listed.IntersectBy(shown.Select(run => run.Time), run => run.Time).ToList();
        var hasAddedAttempt = listed.Except(survivors).Any(run => run.Attempts > 0);
        var displaced = absent
            .Where(run => !UnfinishedReader.HasSucceeded(record.Runs, run.Time))
            .Where(run => !survivors.Exists(survivor => IsDisplacedBefore(survivor, run)))
            .OrderBy(run => hasAddedAttempt && run.Attempts > 0)
            .ThenBy(run => run.Time)
            .Take(known.Count - UnfinishedRun.Kept)
            .ToList();

        var backlog = shown.IntersectBy(absent.Except(displaced).Select(run => run.Time), run => run.Time)
            .Aggregate(copy.Backlog, (remaining, resolved) => remaining.Remove(resolved.Time));
        var schedule = record.State is { HasCronSchedule: true } state ? state.Schedule : null;
        foreach (var run in displaced.Concat(listed).Where(run => !backlog.Owed.Contains(run.Time)))
            backlog = backlog.List(new(run.Time, schedule, run.Outcome) { Attempts = run.Attempts });

        return backlog;
    }

    /// <summary>A full list drops its oldest entry, but for a run with an attempt, first those without one.</summary>
    private static bool IsDisplacedBefore(UnfinishedRun one, UnfinishedRun other) =>
        one.Time < other.Time && (one.Attempts == 0 || other.Attempts > 0);

    /// <summary>The history counts misses even if the list had no room for them.</summary>
    private static IEnumerable<UnfinishedRun> ListClosedSince(JobRecord record, long term)
    {
        var closed = record.Runs
            .Where(run => run is { ScheduledTime: not null, HasSucceeded: false } && run.Term > term)
            .ToList();
        if (closed.Count == 0 || JobSchedule.ParseCron(record.State?.Schedule) is not { } schedule)
            return [];

        return closed.Where(run => schedule.HasOccurrenceAt(run.ScheduledTime!.Value))
            .SelectMany(run => ListTimes(run, schedule).Select(time => UnfinishedRun.Of(run) with { Time = time }))
            .Where(run => run.IsPlausible && run.Time != record.State!.Plan?.Current?.Time);
    }

    private static IEnumerable<DateTimeOffset> ListTimes(PastRun run, JobSchedule schedule)
    {
        var time = run.ScheduledTime!.Value;
        yield return time;
        for (var count = 1; count < Math.Min(run.MissedCount, MaxCountedMisses); count++)
            yield return time = schedule.LatestOccurrence(time.AddTicks(-1));
    }
}
