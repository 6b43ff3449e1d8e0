namespace AspireElection.Jobs;

// Occurrences that pass although the job could not have run them: it was paused, new, had another schedule, or its key
// was removed. They are listed so that they can be retried, but no success is expected of them.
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

        return PassOver(plan, knownSince.AddTicks(1), plan.Scheduled?.Wall, plan.Control.IsPaused);
    }

    /// <summary>Closes what has come due before a key returned. A periodic job runs as for a new key.</summary>
    private static JobPlan PassOverUnlisted(JobPlan plan, DateTimeOffset listedSince, Moment now)
    {
        var isFromWrongClock = listedSince - now.Wall > Moment.MaxClockSkew;
        var end = listedSince < now.Wall ? listedSince : now.Wall;
        if (isFromWrongClock || plan.Schedule.IsRunOnce || plan.Scheduled?.Wall is not { } first || first >= end)
            return plan;

        plan = ForgetClosedRun(CloseWaitingRun(plan));
        // The key was removed on purpose, so it is not overdue.
        plan = plan with { Failures = plan.Failures with { DueSince = null, FirstAttemptUntil = null } };
        if (!plan.Schedule.IsCron)
            return MoveSchedule(plan, end, now);

        var next = plan.Schedule.NextAfter(end.AddTicks(-1));
        return PassOver(MoveSchedule(plan, next, now), first, next, plan.Control.IsPaused);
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
        if (plan is not { Control: { IsPaused: true, WasDisabled: false }, Schedule.IsCron: true, Scheduled: { } next })
            return null;

        return next.Wall > plan.Control.SuspendedAt && !IsFrequent(plan.Schedule, next.Wall) ? next.Wall : null;
    }

    /// <summary>Moves the schedule position past occurrences of the last suspension, and closes them.</summary>
    private static JobPlan PassOverSuspended(JobPlan plan, DateTimeOffset? end, Moment now)
    {
        if (plan.Scheduled?.Wall is not { } first || first >= end)
            return plan;

        plan = MoveSchedule(ForgetClosedRun(plan), end, now);
        return plan.Control.WasDisabled ? plan : PassOver(plan, first, end, wasPaused: true);
    }

    /// <summary>Lists the occurrence of an edited schedule that has passed before the old one was due.</summary>
    private static JobPlan PassOverMovedOccurrence(JobPlan plan, JobSchedule previous, DateTimeOffset due, Moment now)
    {
        if (ScheduleMove.FindPassedOccurrence(previous, plan.Schedule, due, now.Wall) is not { } passed)
            return plan;

        // In a rolling update, the edited schedule may have been in effect at that time.
        var isAccounted = plan.LastScheduledTime >= passed || plan.Unfinished.Any(run => run.Time == passed);
        if (isAccounted || plan.Control.IsDisabled)
            return plan;

        if (RepeatsDate(plan, passed))
            return GiveUp(plan, passed);

        plan = BeginEditAt(ForgetClosedRun(CloseWaitingRun(plan)), passed);
        return PassOver(plan, passed, passed.AddTicks(1), plan.Control.IsPaused);
    }

    private static JobPlan PassOver(JobPlan plan, DateTimeOffset first, DateTimeOffset? end, bool wasPaused)
    {
        var times = plan.Schedule.ListOccurrences(first, end ?? first, exactTail: UnfinishedRun.Kept);
        // An entry that had an attempt is worth more than one that only has a time.
        var room = UnfinishedRun.Kept - plan.Unfinished.Count(run => run.Attempts > 0);
        var listed = times.TakeLast(room).Where(time => !IsFrequent(plan.Schedule, time)).ToList();
        if (times.Count > listed.Count)
            plan = Close(plan, JobRun.Scheduled(times[0]), RunState.Overtaken, times.Count - listed.Count);

        var displaced = plan.Unfinished.Where(run => run.Attempts == 0).SkipLast(room - listed.Count).ToList();
        if (displaced.Count > 0)
            plan = plan with { Unfinished = [.. plan.Unfinished.Except(displaced)] };

        foreach (var time in listed)
        {
            plan = CloseOccurrence(plan, time, RunState.Missed);
            plan = plan with { Closed = [.. plan.Closed.SkipLast(1), plan.Closed[^1] with { WasPaused = wasPaused }] };
        }

        return plan.Current?.Time < times.LastOrDefault() ? ForgetClosedRun(plan) : plan;
    }

    /// <summary>A request must not reopen a run that a later occurrence has passed.</summary>
    private static JobPlan ForgetClosedRun(JobPlan plan) =>
        plan.Current is { IsOpen: false } ? plan with { Current = null } : plan;

    private static bool IsFrequent(JobSchedule schedule, DateTimeOffset time) =>
        schedule.NextAfter(time) - time < MinRecordedInterval || schedule.NextAfter(time - MinRecordedInterval) < time;
}
