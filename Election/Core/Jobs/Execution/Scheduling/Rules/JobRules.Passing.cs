namespace AspireElection.Jobs;

// Occurrences that pass although the job could not have run them: it was paused, new, or had another schedule. They are
// listed or owed, but no success is expected of them.
internal static partial class JobRules
{
    /// <summary>
    /// Lists what has come due since this process got a job that no leader has recorded. It does not run, because the
    /// job may have been renamed.
    /// </summary>
    public static JobPlan OnFirstRecorded(JobPlan plan, DateTimeOffset knownSince)
    {
        if (plan.Control.IsDisabled)
            return plan;

        return PassOver(plan, knownSince.AddTicks(1), plan.Scheduled?.Wall, plan.Control.HasAnyPause);
    }

    /// <summary>Lists what has passed in a pause. Only a later read shows that the job was still paused.</summary>
    private static JobPlan ListPausedOccurrences(JobPlan plan, Commands commands, Moment now)
    {
        var pausedUntil = commands.ReadAt < now.Wall ? commands.ReadAt.Value : now.Wall;
        var hasPassed = FindNextPausedOccurrence(plan) <= pausedUntil;
        // A request that is already pending is about to serve the latest occurrence.
        if (!hasPassed || plan.Requests.IsPending)
            return plan;

        return PassOverSuspended(plan, plan.Schedule.NextAfter(pausedUntil), now);
    }

    /// <summary>Returns the schedule position if it is in the current pause, and is to be listed.</summary>
    private static DateTimeOffset? FindNextPausedOccurrence(JobPlan plan)
    {
        if (plan is not { Schedule.IsCron: true, Owes: false, Scheduled: { } next })
            return null;

        if (!plan.Control.HasAnyPause || plan.Control.WasDisabled)
            return null;

        return next.Wall > plan.Control.SuspendedAt && !IsFrequent(plan.Schedule, next.Wall) ? next.Wall : null;
    }

    /// <summary>Moves the schedule position past occurrences of the last suspension, and closes them.</summary>
    private static JobPlan PassOverSuspended(JobPlan plan, DateTimeOffset? end, Moment now)
    {
        if (plan.Scheduled?.Wall is not { } first || first >= end)
            return plan;

        plan = MoveSchedule(ForgetClosedRun(plan), end, now);
        return plan.Control.WasDisabled && !plan.Owes ? plan : PassOver(plan, first, end, wasPaused: true);
    }

    /// <summary>Owes or lists the occurrences until before a time, which is null if no later one follows.</summary>
    private static JobPlan PassOver(JobPlan plan, DateTimeOffset first, DateTimeOffset? end, bool wasPaused)
    {
        (plan, var owedFrom) = Owe(plan, first, end ?? plan.Schedule.Ends ?? first);
        return ListPassed(plan, first, owedFrom, wasPaused);
    }

    /// <summary>Lists the occurrences until before a time. Frequent ones of an ordinary job are only counted.</summary>
    private static JobPlan ListPassed(JobPlan plan, DateTimeOffset first, DateTimeOffset end, bool wasPaused) =>
        ListEnabledTimes(plan, first, end)
            .Aggregate(plan, (listed, enabled) => ListStretch(listed, enabled.Start, enabled.End, wasPaused));

    private static JobPlan ListStretch(JobPlan plan, DateTimeOffset first, DateTimeOffset end, bool wasPaused)
    {
        if (OccurrenceRange.Between(plan.Schedule, first, end) is not { } passed)
            return plan;

        var unlisted = passed.Count;
        foreach (var (start, stop) in plan.Owes ? [(first, end)] : FindInfrequent(plan.Schedule, passed.First, end))
        {
            plan = ListAsMissed(plan, start, stop, wasPaused);
            unlisted -= plan.Closed[^1].Count;
        }

        if (unlisted > 0)
            plan = Close(plan, JobRun.Scheduled(passed.First), RunState.Overtaken, unlisted);

        return plan.Current?.Time < passed.Last ? ForgetClosedRun(plan) : plan;
    }

    /// <summary>Omits the times in which partitioned work was disabled, which no owner has witnessed.</summary>
    private static IEnumerable<(DateTimeOffset Start, DateTimeOffset End)> ListEnabledTimes(
        JobPlan plan, DateTimeOffset start, DateTimeOffset end)
    {
        foreach (var change in plan.Disabling?.ListBetween(known: null).Append(plan.Disabling) ?? [])
        {
            if (change is not { IsPaused: false, Previous.At: var disabledAt })
                continue;

            if (change.At < start || disabledAt >= end)
                continue;

            yield return (start, disabledAt.AddTicks(1));
            start = change.At.AddTicks(1);
        }

        yield return (start, end);
    }

    /// <summary>Returns each stretch of occurrences that are at least an hour from their neighbors.</summary>
    private static IEnumerable<(DateTimeOffset Start, DateTimeOffset End)> FindInfrequent(
        JobSchedule schedule, DateTimeOffset first, DateTimeOffset end)
    {
        for (var time = first; time < end;)
        {
            var start = time;
            while (time < end && !IsFrequent(schedule, time))
                time = schedule.NextAfter(time) ?? end;

            if (time > start)
                yield return (start, time < end ? time : end);
            else
                time = schedule.NextAfter(time + MinRecordedInterval - TimeSpan.FromTicks(1)) ?? end;
        }
    }

    /// <summary>A request must not reopen a run that a later occurrence has passed.</summary>
    private static JobPlan ForgetClosedRun(JobPlan plan) =>
        plan.Current is { IsOpen: false } ? plan with { Current = null } : plan;

    private static bool IsFrequent(JobSchedule schedule, DateTimeOffset time) =>
        schedule.NextAfter(time) - time < MinRecordedInterval || schedule.NextAfter(time - MinRecordedInterval) < time;
}
