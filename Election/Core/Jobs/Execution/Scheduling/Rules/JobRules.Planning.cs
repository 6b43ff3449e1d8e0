namespace AspireElection.Jobs;

// How a plan continues in a new term, or under another schedule.
internal static partial class JobRules
{
    /// <summary>Continues, at the start of a term, from what the previous term recorded.</summary>
    /// <param name="past">What the previous term recorded.</param>
    /// <param name="schedule">The job's schedule in this build.</param>
    /// <param name="policy">The job's retry policy.</param>
    /// <param name="position">See <see cref="BackoffState.HoldAfterCrash"/>.</param>
    /// <param name="commands">The latest commands.</param>
    /// <param name="now">The current time.</param>
    public static JobPlan Restore(
        JobHistory past, JobSchedule schedule, JobRetry policy, int position, Commands commands, Moment now)
    {
        past = InheritPosition(past, schedule, commands, now);
        var isNew = past.Plan.Schedule is null;
        if (commands.Listing?.TimeZone is not null)
            schedule = InKeyZone(schedule, commands, JobSchedule.ParseCron(past.Plan.Schedule));

        var isEdited = !isNew && past.Plan.Schedule != schedule.ToString();
        var previous = isEdited ? JobSchedule.ParseCron(past.Plan.Schedule) : null;
        if (previous is null && isEdited && schedule.IsCron && JobSchedule.IsCronText(past.Plan.Schedule))
        {
            previous = schedule;
            past = past with { Plan = MoveIntoZone(past.Plan, schedule) };
        }

        var plan = NoteServedDates(PlanConverter.Load(past, previous ?? schedule, policy, now));
        // A change in the far future comes from a wrong clock.
        if (commands.Disabling?.At <= now.Wall + Moment.MaxClockSkew)
            plan = plan with { Disabling = commands.Disabling };

        if (plan.Retries.Running is not null)
            plan = RecoverRetry(plan, past, policy, now);

        plan = RecoverCurrent(plan, past, policy, position, now);
        // Only the current run shows which retry it has served, and a later occurrence may be about to replace it.
        plan = MarkRetryServed(plan);
        // The cancel of a version that this build lacks must still be recorded.
        if (commands.Cancel is { } cancel && plan.Current?.Version != schedule.Version)
            plan = CancelCurrent(plan, cancel);

        // A new key owes what the job has owed since before its first record.
        if (isNew)
            plan = SetOwing(plan, commands.Listing?.OwedSince ?? now.Wall, now);

        var isKeyKnown = commands.Listing is { RemovedAt: null } or { HasTimes: true };
        if (schedule.IsCron && isKeyKnown && plan.FirstListedAt is null)
            plan = plan with { FirstListedAt = commands.Listing!.ListedSince ?? DateTimeOffset.UnixEpoch };

        plan = OnKindChanged(OnKeyReturned(plan, commands.Listing), commands.OtherKind, now);
        plan = PassOverUnlisted(ApplyKeyTimes(plan, commands.Listing, now), commands.Listing, now);
        if (commands.Listing?.RemovedAt is { } removedAt)
            return UpdateRemoved(plan, commands, removedAt, now);

        plan = plan with { Backlog = plan.Backlog with { IsRemoved = false } };
        var storedPosition = plan.Scheduled;
        if (previous is not null)
            plan = Update(ApplyEndedSuspension(plan, now), commands, storedPosition, now);

        if (isEdited)
            plan = Reschedule(plan, schedule.Within(plan.Schedule), hadOccurrences: previous is not null, now);

        plan = Update(Plan(plan, past.Versions, now), commands, storedPosition, now);
        return SetOwing(plan, now.Wall, now);
    }

    /// <summary>Changes the schedule of a plan that has just been updated under the previous one.</summary>
    public static JobPlan OnScheduleChanged(
        JobPlan plan, JobSchedule schedule, IReadOnlyList<string> succeededVersions, Moment now)
    {
        var previous = plan.Schedule;
        schedule = schedule.Within(previous);
        var times = schedule with { StartWindow = previous.StartWindow, OwesOccurrences = previous.OwesOccurrences };
        if (times == previous)
            return SetOwing(plan with { Schedule = schedule }, now.Wall, now);

        plan = Reschedule(plan, schedule, hadOccurrences: plan.Schedule.IsCron, now);
        return SetOwing(Plan(plan, succeededVersions, now), now.Wall, now);
    }

    /// <summary>Repeats a run that was interrupted, and of which only this node still knows.</summary>
    public static JobPlan OnRecordLost(JobPlan plan, JobRun lost, DateTimeOffset? dueSince, Moment now) => plan with
    {
        Current = lost with { State = RunState.WaitingAfterInterruption, RepeatAt = now.After(default) },
        Failures = plan.Failures with { DueSince = dueSince },
    };

    /// <summary>This node lacks the stored schedule's zone, so the new schedule continues from the same date.</summary>
    private static SavedPlan MoveIntoZone(SavedPlan stored, JobSchedule schedule)
    {
        if (stored.Scheduled is not { } position)
            return stored;

        var from = schedule.IsAtMostDaily(position) ? schedule.FirstOnOrAfter(position.Date) ?? position : position;
        var through = from.AddTicks(-1);
        return stored with
        {
            Scheduled = (schedule with { Begins = stored.Begins, Ends = stored.Ends }).NextAfter(through),
            Coverage = stored.Coverage is { } coverage ? coverage with { Through = through } : null,
            // It keeps the current run in its own zone.
            Edit = stored.Edit ?? (stored.LastServed is { } served ? new(served, WasDaily: true, from) : null),
        };
    }

    /// <summary>A retry has no backoff, so one that keeps crashing its nodes is not repeated.</summary>
    private static JobPlan RecoverRetry(JobPlan plan, JobHistory past, JobRetry policy, Moment now)
    {
        var crashes = plan.Retries.Crashes + (past.FollowsOutage ? 0 : 1);
        plan = plan with { Retries = plan.Retries with { Crashes = crashes } };
        if (plan.Retries.Running!.Cause == RunCause.Owed)
            return RecoverOwed(plan, policy, now);

        var repeats = policy.Allows(retries: 1) && crashes <= BackoffState.ToleratedCrashes;
        return EndRetry(plan, RunOutcome.Stopped, repeats);
    }

    private static JobPlan RecoverCurrent(JobPlan plan, JobHistory past, JobRetry policy, int position, Moment now)
    {
        if (past.CountsAsCrash)
            plan = plan with { Failures = plan.Failures.AfterCrash(policy, position, now) };

        var repeats = policy.Allows(retries: Math.Max(plan.Failures.Backoff.ExcessCrashes, 1));
        return plan.Current switch
        {
            { State: RunState.Running } => Interrupt(plan, repeats, now),
            { State: RunState.WaitingAfterInterruption } when repeats => KeepInterruptedRequest(plan),
            // An upgraded record can have a closed run that is not listed.
            { IsOpen: false } closed when !plan.Backlog.Contains(closed.Time) => ListAsUnfinished(plan, closed),
            _ => plan,
        };
    }

    /// <summary>Moves the position to an edited schedule, which replaces an occurrence that is due.</summary>
    private static JobPlan Reschedule(JobPlan plan, JobSchedule schedule, bool hadOccurrences, Moment now)
    {
        if (hadOccurrences)
            plan = OweThrough(plan, now.Wall, now);

        // What a suspension has passed over keeps the times of the previous schedule.
        var hasPassedInSuspension = now.HasReached(plan.Scheduled) && !HasDueOccurrence(plan, now);
        if (hadOccurrences && hasPassedInSuspension)
            plan = PassOverSuspended(plan, plan.Schedule.NextAfter(now.Wall), now);

        if (hadOccurrences && schedule.IsCron)
            return EditCron(plan, schedule, now);

        if (hadOccurrences && HasDueOccurrence(plan, now))
            plan = CloseOccurrence(plan, plan.Scheduled!.Value.Wall, RunState.Missed);

        // A run-once job cannot continue the run of a recurring one.
        if (schedule.IsRunOnce && plan.Current is { Version: null })
            plan = CloseWaitingRun(plan with { Requests = plan.Requests with { IsInterrupted = false } });

        plan = plan with { Schedule = schedule, Edit = null, Continuation = null, Coverage = null };
        if (FindCatchUp(plan, now) is not { } time)
            return plan with { Scheduled = null };

        // A time that an earlier edit has closed is open again, so no retry may run it as well.
        return plan with { Scheduled = new DueTime(time), Backlog = plan.Backlog.Remove(time) };
    }

    /// <summary>
    /// Returns the occurrence of an edited cron schedule that replaces a run which the previous schedule had due, or
    /// null. An occurrence that is closer to the last run than to the replaced one counts as served by the last run.
    /// </summary>
    private static DateTimeOffset? FindCatchUp(JobPlan edited, Moment now)
    {
        if (!edited.Schedule.IsCron || edited.Scheduled?.Wall is not { } due)
            return null;

        if (due > now.Wall)
            return null;

        var from = edited.LastRun is { } last && last < due ? last + ((due - last) / 2) : due.AddSeconds(-1);
        // Its other past occurrences were never due, so they are not missed.
        return edited.Schedule.NextAfter(from) is { } first ? edited.Schedule.LatestDue(first, now.Wall) : null;
    }

    /// <summary>Plans the next run by the schedule, keeping the time that an earlier term has planned.</summary>
    private static JobPlan Plan(JobPlan plan, IReadOnlyList<string> succeeded, Moment now)
    {
        // The build that has the other version opens its run again.
        if (plan.Current?.Version != plan.Schedule.Version)
            plan = plan with { Current = null };

        if (plan.Schedule.Version is { } version)
            return PlanOnce(plan, version, succeeded, now);

        if (plan.Schedule.IsManual)
            plan = plan with { Failures = plan.Failures with { DueSince = null } };

        var coveredThrough = plan.Coverage?.Through > now.Wall ? plan.Coverage.Through : now.Wall;
        var planned = plan.Scheduled?.Wall ?? plan.Schedule switch
        {
            { Expression: not null } => plan.Schedule.NextAfter(coveredThrough),
            { Period: { } period } when plan.LastRun is { } last => (now with { Wall = last }).After(period).Wall,
            { Period: not null } => now.Wall,
            _ => null,
        };
        return ApplyEndedSuspension(MoveSchedule(plan, planned, now), now);
    }

    /// <summary>The store may have a resume without the plan that followed from it.</summary>
    private static JobPlan ApplyEndedSuspension(JobPlan plan, Moment now) =>
        plan.Control.IsSuspended ? plan : ApplyLastSuspension(plan, now);

    /// <summary>Whatever its policy, a run-once job is due in each term until it is done or canceled.</summary>
    private static JobPlan PlanOnce(JobPlan plan, string version, IReadOnlyList<string> succeeded, Moment now)
    {
        if (succeeded.Contains(version))
            return CloseWaitingRun(plan) with { Scheduled = null, Failures = FailureState.None };

        var id = RunIds.OfVersion(version, now.Wall, plan.Requests.Started);
        var run = plan.Current ?? new JobRun(id, now.Wall, RunCause.Schedule) { Version = version };
        if (CanceledVersion.Contains(plan.CanceledVersions, version))
        {
            return plan with
            {
                Current = run with { State = RunState.Canceled, RepeatAt = null },
                Requests = plan.Requests with { IsInterrupted = false },
                Scheduled = null,
                Failures = FailureState.None,
            };
        }

        return plan with
        {
            Current = run with { State = RunState.Due, RepeatAt = null },
            Scheduled = now.After(default),
            Failures = plan.Failures.Expect(now.Wall),
        };
    }
}
