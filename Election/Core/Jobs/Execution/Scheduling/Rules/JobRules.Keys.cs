namespace AspireElection.Jobs;

// How a key source adds and removes a partition, and gives it a time zone.
internal static partial class JobRules
{
    /// <summary>Returns a job's schedule in the zone of a partition's key. An unknown zone defers all edits.</summary>
    /// <param name="schedule">The job's schedule.</param>
    /// <param name="commands">The commands with the key's listing.</param>
    /// <param name="current">The schedule that the partition has had so far, or null.</param>
    public static JobSchedule InKeyZone(JobSchedule schedule, Commands commands, JobSchedule? current) =>
        schedule.InZone(commands.Listing?.TimeZone) ?? schedule.WithTimesOf(current);

    /// <summary>Prepares the plan of a key that comes back, which has missed the changes of its absence.</summary>
    private static JobPlan OnKeyReturned(JobPlan plan, KeyListing? listing)
    {
        if (listing is not { RemovedAt: null, ListedSince: { } returnedAt })
            return plan;

        if (!plan.IsRemoved && !(plan.Scheduled?.Wall < returnedAt))
            return plan;

        return plan with
        {
            AbsentUntil = FindEndOfAbsence(listing, returnedAt),
            Backlog = plan.Backlog with { OwedSince = plan.Backlog.OwedSince ?? listing.OwedSince },
        };
    }

    /// <summary>A key with a beginning has existed since the source's last call without it.</summary>
    private static DateTimeOffset FindEndOfAbsence(KeyListing listing, DateTimeOffset returnedAt) =>
        listing.Begins is not null && listing.AbsentAt < returnedAt ? listing.AbsentAt.Value : returnedAt;

    /// <summary>An extra run repeats the key's latest occurrence, so there must be one.</summary>
    private static bool HasHadOccurrence(JobPlan plan, Moment now)
    {
        if (plan.Schedule.Begins is not { } begins)
            return true;

        return FindEditInEffect(plan, now.Wall) is { } edit
            ? edit.LastDue >= begins
            : plan.Schedule.NextAfter(begins.AddTicks(-1)) <= now.Wall;
    }

    /// <summary>Lists what has come due while the key may not have existed. A periodic job starts over.</summary>
    private static JobPlan PassOverUnlisted(JobPlan plan, KeyListing? listing, Moment now)
    {
        if (listing?.ListedSince is not { } listedSince || listedSince - now.Wall > Moment.MaxClockSkew)
            return plan;

        var listedAt = listedSince < now.Wall ? listedSince : now.Wall;
        var end = FindEndOfAbsence(listing, listedAt);
        if (!plan.Schedule.IsRunOnce && plan.Scheduled?.Wall is { } first && first < end)
        {
            plan = ForgetClosedRun(CloseWaitingRun(plan));
            // The key was absent on purpose, so it is not overdue.
            plan = plan with { Failures = plan.Failures with { DueSince = null, FirstAttemptUntil = null } };
            plan = MoveSchedule(plan, plan.Schedule.IsCron ? plan.Schedule.NextAfter(end.AddTicks(-1)) : end, now);
            plan = ListPassed(plan, first, end, plan.Control.HasAnyPause);
        }

        // The planner keeps the time of the absence until the position has passed it, even in a pause.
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
