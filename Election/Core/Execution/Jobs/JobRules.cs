namespace AspireElection.Jobs;

/// <summary>
/// Decides when a job runs. These functions have no I/O, clock or lock: <see cref="Decide"/> maps a plan to a decision,
/// and the others map a plan and an event to the next plan. <see cref="JobScheduler"/> executes the decisions.
/// </summary>
internal static partial class JobRules
{
    public static JobDecision Decide(JobPlan plan, Moment now)
    {
        if (plan.IsRequested)
            return new(RunReason.Request, null);
        if (plan.Control.IsSuspended || (plan.RetryAt ?? plan.Scheduled) is not { } due)
            return default;
        if (plan.Scheduled is { } scheduled && now.Until(scheduled) < now.Until(due))
            due = scheduled;
        if (plan.HeldUntil is { } held && now.Until(held) > now.Until(due))
            due = held;
        return !now.HasReached(due) ? new(null, due)
            : new(now.HasReached(plan.Scheduled) ? RunReason.Schedule : RunReason.Retry, null);
    }

    /// <summary>Whether a job has failed several times in a row, has no retry left, or keeps crashing.</summary>
    public static bool IsFailing(JobPlan plan, JobRetry policy) =>
        plan.FailedRuns >= RetryState.FailuresToReport || !policy.Allows(plan.FailedRuns) || plan.HeldUntil is not null;

    /// <summary>Continues, at the start of a term, from what the previous term recorded.</summary>
    /// <param name="past">What the previous term recorded.</param>
    /// <param name="schedule">The job's schedule in this build.</param>
    /// <param name="policy">The job's retry policy.</param>
    /// <param name="position">See <see cref="RetryState.HoldAfterCrash"/>.</param>
    /// <param name="now">The current time.</param>
    public static JobPlan Restore(JobHistory past, JobSchedule schedule, JobRetry policy, int position, Moment now)
    {
        var saved = past.Plan;
        var retry = past.CountsAsCrash ? saved.Retry.AfterCrash() : saved.Retry;
        var repeats = policy.Allows(retries: Math.Max(retry.ExcessCrashes, 1));
        var wasRequested = saved.StartedRequest > saved.Control.RunRequest ||
            saved.Unfinished?.Id == Occurrence.IdOfRequest(saved.KeyRequest, isForKey: true);
        var plan = new JobPlan(schedule, saved.Control)
        {
            LastRun = past.LastRun,
            FailedRuns = Math.Max(saved.FailedRuns, saved.Failures),
            DueSince = saved.DueSince,
            FirstAttemptUntil = saved.FirstAttemptUntil,
            Retry = retry,
            RetryAt = !past.HasCrashed ? now.At(saved.RetryAt, policy.MaxDelay) : repeats ? now.After(default) : null,
            HeldUntil = past.CountsAsCrash
                ? retry.HoldAfterCrash(policy, position, now)
                : now.At(saved.HeldUntil, policy.MaxDelay),
            Request = Math.Max(saved.StartedRequest, saved.Control.RunRequest),
            StartedRequest = saved.StartedRequest,
            // An interrupted requested run is repeated even if the job is paused.
            IsRequested = wasRequested && past.WasInterrupted && repeats && retry.ExcessCrashes == 0,
            KeyRequest = (saved.KeyRequest, saved.KeyRequest),
            Unfinished = saved.Unfinished ?? InferUnfinished(past, schedule),
        };
        var planned = saved.Schedule == schedule.ToString() ? saved.Scheduled : DueByBoth(plan, saved.Scheduled, now);
        return MarkServed(Plan(plan, planned, past.Versions, now));
    }

    public static JobPlan OnScheduleChanged(
        JobPlan plan, JobSchedule schedule, IReadOnlyList<string> succeededVersions, Moment now)
    {
        var changed = plan with { Schedule = schedule };
        if (schedule with { StartWindow = plan.Schedule.StartWindow } == plan.Schedule)
            return changed;
        return Plan(changed, DueByBoth(changed, plan.Scheduled?.Wall, now), succeededVersions, now);
    }

    /// <summary>Repeats a run that was interrupted, and of which only this node still knows.</summary>
    public static JobPlan OnRecordLost(JobPlan plan, JobPlan lost, Moment now) =>
        plan with { RetryAt = now.After(default), DueSince = lost.DueSince, Unfinished = lost.Unfinished };

    /// <summary>Plans a cron job again if a clock that was ahead has made it skip occurrences.</summary>
    public static JobPlan OnTime(JobPlan plan, Moment now)
    {
        if (plan is not { Schedule.Expression: not null, Scheduled.Wall: var planned } ||
            plan.Schedule.NextAfter(now.Wall) is not { } next || next >= planned)
            return plan;
        var hasRun = plan.LastRun >= next &&
            (plan.LastRun - now.Wall <= Moment.MaxClockSkew || plan.Schedule.NextAfter(next) == planned);
        return hasRun ? plan : plan with
        {
            Scheduled = new DueTime(next),
            DueSince = plan.DueSince > now.Wall ? now.Wall : plan.DueSince,
        };
    }

    public static JobPlan OnCommands(JobPlan plan, Commands commands, Moment now)
    {
        var control = plan.Control.Apply(commands, now.Wall);
        if (commands.Request > plan.Request && commands.RequestApplies)
            plan = OnRequested(plan, Occurrence.IdOfRequest(commands.Request), commands.RequestedAt ?? now.Wall);
        if (commands.KeyRequest is { } own && own.Id > plan.KeyRequest.Known)
        {
            plan = plan with { KeyRequest = (own.Id, plan.KeyRequest.Started) };
            plan = OnRequested(plan, Occurrence.IdOfRequest(own.Id, isForKey: true), own.At ?? now.Wall);
        }

        var next = MarkServed(plan with
        {
            Control = control,
            Request = Math.Max(plan.Request, commands.Request),
            // A request that is refused must not fire when the job is enabled again.
            IsRequested = plan.IsRequested && !control.IsDisabled,
            NewRequest = control.IsDisabled ? null : plan.NewRequest,
        });
        return control.ResumedAt == plan.Control.ResumedAt ? next : SkipMissedRuns(next, now);
    }

    public static JobPlan OnRequested(JobPlan plan, string id, DateTimeOffset time) =>
        plan with { IsRequested = true, NewRequest = new(id, time) };

    /// <summary>One run serves everything that is due: the schedule, a retry and the requests.</summary>
    public static JobPlan OnStarted(JobPlan plan, RunReason reason, Moment now)
    {
        var isScheduled = now.HasReached(plan.Scheduled);
        // A retry or a requested run is an extra run, which does not shift the schedule.
        var next = isScheduled ? NextAfterStart(plan, now) : plan.Scheduled;
        return plan with
        {
            Scheduled = next,
            RetryAt = null,
            HeldUntil = null,
            DueSince = plan.DueSince ?? (isScheduled ? plan.Scheduled?.Wall : null),
            FirstAttemptUntil =
                plan.DueSince is null && isScheduled ? next?.Wall ?? DateTimeOffset.MaxValue : plan.FirstAttemptUntil,
            Retry = reason == RunReason.Retry ? plan.Retry : plan.Retry.WithoutFailures(),
            LastRun = now.Wall,
            Unfinished = NextAttempt(plan, now),
            IsRequested = false,
            NewRequest = null,
            KeyRequest = (plan.KeyRequest.Known, plan.KeyRequest.Known),
            StartedRequest = plan.IsRequested ? plan.Request : plan.StartedRequest,
        };
    }

    public static JobPlan OnEnded(JobPlan plan, JobResult result, JobRetry policy, Moment now)
    {
        // A run that repeats an interrupted one is still the first attempt.
        plan = result.Outcome == RunOutcome.Stopped ? plan : plan with
        {
            FirstAttemptUntil = null,
            FailedRuns = result.Outcome == RunOutcome.Failed ? plan.FailedRuns + 1 : 0,
        };
        switch (result.Outcome)
        {
            case RunOutcome.Failed:
                var retry = plan.Retry.AfterFailure(result.Duration, policy);
                DueTime? retryAt = !policy.Allows(retry.Failures) ? null : now.After(policy.GetDelay(retry.Level));
                return MarkServed(plan with { Retry = retry, RetryAt = retryAt });
            case RunOutcome.Stopped:
                // A planned handover is neither a failure nor a crash. A request stays open for the next term.
                return policy.MaxRetries == 0 ? MarkServed(plan) : plan with { RetryAt = now.After(default) };
            case RunOutcome.Canceled:
                return Cancel(plan);
            default:
                return MarkServed(plan with { Retry = default, DueSince = null, Unfinished = null });
        }
    }

    /// <summary>
    /// Returns the occurrence of an edited cron schedule that replaces a run which the old schedule had due, or null.
    /// An occurrence that is closer to the last run than to the missed one counts as served by the last run.
    /// </summary>
    private static DateTimeOffset? DueByBoth(JobPlan edited, DateTimeOffset? oldDue, Moment now)
    {
        if (edited.Schedule.Expression is null || oldDue is not { } missed || missed > now.Wall)
            return null;
        var from = edited.LastRun is { } last && last < missed ? last + ((missed - last) / 2) : missed.AddSeconds(-1);
        return edited.Schedule.NextAfter(from);
    }

    /// <summary>Forgets the failures of a run that is no longer expected to succeed.</summary>
    private static JobPlan Settle(JobPlan plan) =>
        plan with { RetryAt = null, DueSince = null, HeldUntil = null, Retry = default, FailedRuns = 0 };

    private static JobPlan MarkServed(JobPlan plan) =>
        plan.IsRequested ? plan : plan with { Control = plan.Control with { RunRequest = plan.Request } };

    /// <summary>Plans the next run by the schedule, keeping the time that an earlier term has planned.</summary>
    private static JobPlan Plan(JobPlan plan, DateTimeOffset? planned, IReadOnlyList<string> succeeded, Moment now)
    {
        if (plan.Unfinished?.Version != plan.Schedule.Version)
            plan = plan with { Unfinished = null };
        // A run-once job is due in every term until it has succeeded or is canceled, whatever its retry policy.
        if (plan.Schedule.Version is { } version)
        {
            if (succeeded.Contains(version) || plan.Unfinished?.DroppedAs is not null)
                return Settle(plan with { Scheduled = null });
            if (plan.DueSince is null)
                plan = plan with { DueSince = now.Wall, FirstAttemptUntil = DateTimeOffset.MaxValue };
            return plan with { Scheduled = now.After(default), RetryAt = null };
        }

        if (plan.Schedule.IsManual)
            plan = plan with { DueSince = null };
        planned ??= plan.Schedule switch
        {
            { Expression: not null } => plan.Schedule.NextAfter(now.Wall),
            { Period: { } period } when plan.LastRun is { } last => (now with { Wall = last }).After(period).Wall,
            { Period: not null } => now.Wall,
            _ => null,
        };
        return SkipMissedRuns(plan with { Scheduled = ToDueTime(plan.Schedule, planned, now) }, now);
    }

    /// <summary>Skips what was due before the last resume, except for a run-once job and an interrupted run.</summary>
    private static JobPlan SkipMissedRuns(JobPlan plan, Moment now)
    {
        if (plan.Control.ResumedAt is not { } resumedAt)
            return plan;
        // The time of a resume is limited, because it may come from a node whose clock is ahead.
        var from = resumedAt < now.Wall ? resumedAt : now.Wall;
        if (plan.Schedule.Version is not null)
            return plan.DueSince < from ? plan with { DueSince = from } : plan;
        return plan with
        {
            DueSince = plan.DueSince < from ? null : plan.DueSince,
            Scheduled = plan.Scheduled?.Wall is { } missed && missed < from
                ? ToDueTime(plan.Schedule, plan.Schedule.FirstRunFrom(missed, from), now)
                : plan.Scheduled,
            RetryAt = plan.Retry.Failures > 0 && plan.RetryAt?.Wall < from ? null : plan.RetryAt,
        };
    }

    /// <summary>
    /// A period counts from when the run was due, so that delays do not accumulate. After a start that is half a period
    /// late, it counts from the start, so that runs are never less than half a period apart.
    /// </summary>
    private static DueTime? NextAfterStart(JobPlan plan, Moment now)
    {
        if (plan.Schedule.Period is not { } period)
            return plan.Schedule.Expression is not null && plan.Schedule.NextAfter(now.Wall) is { } next
                ? new DueTime(next)
                : null;
        var lateness = -now.Until(plan.Scheduled!.Value);
        return now.After(lateness < period / 2 ? period - lateness : period);
    }

    private static DueTime? ToDueTime(JobSchedule schedule, DateTimeOffset? time, Moment now) =>
        schedule.Period is { } period ? now.At(time, limit: period)
        : time is { } occurrence ? new DueTime(occurrence)
        : null;
}
