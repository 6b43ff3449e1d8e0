namespace AspireElection.Jobs;

// How the listings of a key source begin and end the occurrences of a partition.
internal static partial class JobRules
{
    /// <summary>Limits the schedule to the key's times, and begins it for a key that is new or was extended.</summary>
    private static JobPlan ApplyListing(JobPlan plan, KeyListing? listing, Moment now)
    {
        if (listing is not { HasTimes: true } || !plan.Schedule.IsCron)
            return plan;

        var schedule = plan.Schedule with { Begins = listing.Begins, Ends = listing.Ends };
        var isChanged = schedule != plan.Schedule;
        if (!isChanged && plan.Scheduled is not null)
            return plan;

        var after = plan.Scheduled?.Wall.AddTicks(-1) ?? FindLastAbsence(plan, listing, now);
        // The position of a key that has not begun is at its beginning, which may have moved to an earlier time.
        var hasBegun = plan is not { LastScheduledTime: null, LastDone: null, Current: null, Backlog.IsEmpty: true };
        if (!hasBegun && listing.AbsentAt < after)
            after = listing.AbsentAt.Value;

        plan = MoveSchedule(plan with { Schedule = schedule }, schedule.NextAfter(after), now);
        return isChanged ? DropOutsideLifetime(plan) : plan;
    }

    /// <summary>Returns until when a partition without a schedule position surely had no occurrence.</summary>
    private static DateTimeOffset FindLastAbsence(JobPlan plan, KeyListing listing, Moment now)
    {
        if (listing.AbsentAt is not { } absentAt || absentAt > now.Wall)
            return now.Wall;

        DateTimeOffset?[] times = [absentAt, plan.Schedule.Ends?.AddTicks(-1), plan.LastScheduledTime];
        return times.Max()!.Value;
    }

    /// <summary>An extra run repeats the key's latest occurrence, so there must be one.</summary>
    private static bool HasHadOccurrence(JobPlan plan, Moment now)
    {
        if (plan.Schedule.Begins is not { } begins)
            return true;

        return FindEditInEffect(plan, now.Wall) is { } edit
            ? edit.LastDue >= begins
            : plan.Schedule.NextAfter(begins.AddTicks(-1)) <= now.Wall;
    }

    private static JobPlan DropOutsideLifetime(JobPlan plan)
    {
        var (begins, ends) = (plan.Schedule.Begins, plan.Schedule.Ends);
        if (plan.Current is { Cause: RunCause.Schedule } run && (run.Time < begins || run.Time >= ends))
        {
            plan = MarkRetryServed(plan) with { Current = null, Failures = FailureState.None };
            plan = plan with { Requests = plan.Requests with { IsInterrupted = false } };
        }

        var backlog = begins is null ? plan.Backlog : plan.Backlog.Remove(default, begins.Value.AddTicks(-1));
        return plan with { Backlog = ends is null ? backlog : backlog.Remove(ends.Value, DateTimeOffset.MaxValue) };
    }

    /// <summary>
    /// Lists what has come due while the key may not have existed. A key with a beginning has existed since the last
    /// listing without it. A periodic job runs as for a new key.
    /// </summary>
    private static JobPlan PassOverUnlisted(JobPlan plan, Commands commands, Moment now)
    {
        if (commands.Listing is not { ListedSince: { } listedSince } listing ||
            listedSince - now.Wall > Moment.MaxClockSkew)
        {
            return plan;
        }

        var listedAt = listedSince < now.Wall ? listedSince : now.Wall;
        // No node lists the keys of a job that is disabled, and nothing that comes due meanwhile is expected.
        if (plan.Schedule.IsCron && commands.Disabling is { IsPaused: false, Previous.At: var disabledAt } enabling &&
            disabledAt < listedAt && enabling.At <= now.Wall + Moment.MaxClockSkew)
        {
            plan = PassOverUnlisted(plan, listing, disabledAt, now);
            if (plan.Scheduled?.Wall <= enabling.At)
                plan = MoveSchedule(plan, plan.Schedule.NextAfter(enabling.At), now);
        }

        return PassOverUnlisted(plan, listing, listedAt, now);
    }

    private static JobPlan PassOverUnlisted(JobPlan plan, KeyListing listing, DateTimeOffset listedAt, Moment now)
    {
        var end = listing.Begins is not null && listing.AbsentAt < listedAt ? listing.AbsentAt.Value : listedAt;
        if (!plan.Schedule.IsRunOnce && plan.Scheduled?.Wall is { } first && first < end)
        {
            plan = ForgetClosedRun(CloseWaitingRun(plan));
            // The key was absent on purpose, so it is not overdue.
            plan = plan with { Failures = plan.Failures with { DueSince = null, FirstAttemptUntil = null } };
            plan = MoveSchedule(plan, plan.Schedule.IsCron ? plan.Schedule.NextAfter(end.AddTicks(-1)) : end, now);
            plan = ListPassed(plan, first, end, plan.Control.HasAnyPause);
        }

        // In a pause, these would stay due until the time of the absence is forgotten.
        return OweThrough(plan, listedAt.AddTicks(-1), now);
    }

    /// <summary>
    /// Records what a removed key has left, and applies only dismissals. What was open stays so, because a faulty key
    /// source can omit a key for a moment.
    /// </summary>
    private static JobPlan UpdateRemoved(JobPlan plan, Commands commands, DateTimeOffset removedAt, Moment now)
    {
        plan = RefuseRequests(plan with { Backlog = plan.Backlog with { IsRemoved = true } });
        if (plan is { Schedule.IsCron: true, Scheduled.Wall: var first } && first < removedAt)
        {
            plan = MoveSchedule(CloseWaitingRun(plan), plan.Schedule.NextAfter(removedAt.AddTicks(-1)), now);
            plan = PassOver(plan, first, removedAt, wasPaused: true);
        }

        var dismissals = commands.Dismissals?.ListAfter(plan.ServedDismissal, commands.Key) ?? [];
        if (plan.Current is { } run && dismissals.Any(dismissal => dismissal.Covers(run.Time)))
            plan = MarkRetryServed(plan) with { Current = null, Failures = FailureState.None };

        return Dismiss(plan, commands);
    }
}
