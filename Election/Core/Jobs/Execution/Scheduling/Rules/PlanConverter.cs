namespace AspireElection.Jobs;

/// <summary>Converts between a <see cref="JobPlan"/> and its stored form.</summary>
internal static class PlanConverter
{
    public static SavedPlan Save(JobPlan plan) => new()
    {
        Schedule = plan.Schedule.ToString(),
        Version = plan.Schedule.Version,
        Control = plan.Control,
        Scheduled = plan.Scheduled?.Wall,
        Current = plan.Current is { } run ? Save(run) : null,
        RepeatAt = plan.Current?.RepeatAt?.Wall,
        LastDone = plan.LastDone,
        FirstListedAt = plan.FirstListedAt,
        Edit = plan.Edit,
        LastServed = plan.LastServed,
        Continuation = plan.Continuation,
        Coverage = plan.Coverage,
        StartedRequest = plan.Requests.Started,
        KeyRequest = plan.Requests.StartedForKey,
        ServedRetry = plan.Retries.Served,
        ServedBackfill = plan.Retries.ServedBackfill,
        ServedDismissal = plan.ServedDismissal,
        RetryCrashes = plan.Retries.Crashes,
        Backoff = plan.Failures.Backoff,
        FailedRuns = plan.Failures.FailedRuns,
        HasReturnedLate = plan.Failures.HasReturnedLate,
        HeldUntil = plan.Failures.HeldUntil?.Wall,
        DueSince = plan.Failures.DueSince,
        FirstAttemptUntil = plan.Failures.FirstAttemptUntil,
        Backlog = plan.Schedule.IsCron || plan.Backlog != Backlog.None ? plan.Backlog : null,
        RetriedRange = plan.Retries.Range,
        Begins = plan.Schedule.Begins,
        Ends = plan.Schedule.Ends,
        CanceledVersions = plan.CanceledVersions,
    };

    /// <summary>Returns the plan as it was stored, in which a run may still be running.</summary>
    public static JobPlan Load(JobHistory past, JobSchedule schedule, JobRetry policy, Moment now)
    {
        var saved = past.Plan;
        if (schedule.IsCron)
            schedule = schedule with { Begins = saved.Begins, Ends = saved.Ends };

        var current = LoadCurrent(past, policy, now);
        return new(schedule, saved.Control)
        {
            Scheduled = saved.Scheduled is { } scheduled ? new DueTime(schedule.ToLocal(scheduled)) : null,
            // Only an edit can leave a run in another zone, and an upgraded record can have its time in UTC.
            Current = current is not null && saved.Edit is null
                ? current with { Time = schedule.ToLocal(current.Time) }
                : current,
            Requests = new()
            {
                Known = Math.Max(saved.StartedRequest, saved.Control.RunRequest),
                Started = saved.StartedRequest,
                KnownForKey = saved.KeyRequest,
                StartedForKey = saved.KeyRequest,
            },
            Retries = new()
            {
                Served = saved.ServedRetry,
                ServedBackfill = saved.ServedBackfill,
                Running = saved.RunningRetry is { } retry ? Load(retry) : null,
                Crashes = saved.RetryCrashes,
                Range = saved.RetriedRange,
            },
            Failures = new()
            {
                Backoff = saved.Backoff,
                FailedRuns = Math.Max(saved.FailedRuns, saved.Failures),
                HasReturnedLate = saved.HasReturnedLate && saved.FailedRuns > 0,
                HeldUntil = now.At(saved.HeldUntil, policy.MaxDelay),
                DueSince = saved.DueSince,
                FirstAttemptUntil = saved.FirstAttemptUntil,
            },
            Backlog = LoadBacklog(saved.Backlog ?? Backlog.None, policy, now),
            ServedDismissal = saved.ServedDismissal,
            CanceledVersions = saved.CanceledVersions,
            LastRun = past.LastRun,
            LastScheduledTime = past.LastScheduledTime,
            LastDone = schedule.IsCron ? FindLastDone(past, schedule) : null,
            FirstListedAt = saved.FirstListedAt,
            Edit = schedule.IsCron ? saved.Edit : null,
            LastServed = saved.LastServed,
            Continuation = saved.Continuation,
            Coverage = saved.Coverage,
        };
    }

    /// <summary>Returns a stored run, without the time of its next attempt.</summary>
    public static JobRun Load(SavedRun run, SavedPlan plan, bool isRunning, bool wasInterrupted) =>
        new(run.Id, run.Time, run.IsScheduled ? RunCause.Schedule : RunCause.Request)
        {
            State = isRunning ? RunState.Running : GetIdleState(run, plan, wasInterrupted),
            Attempts = run.Attempts,
            WasRequested = run.IsRequested,
            Version = run.Version,
        };

    /// <summary>The history has a success whose plan was not written, or was written by an earlier release.</summary>
    private static DateTimeOffset? FindLastDone(JobHistory past, JobSchedule schedule) => past.SucceededTimes
        .Where(time => time == past.Plan.Edit?.LastDue || schedule.HasOccurrenceAt(time))
        .Select(time => (DateTimeOffset?)time)
        .Append(past.Plan.LastDone)
        .Max();

    /// <summary>The clock that wrote the time of an attempt may have been ahead.</summary>
    private static Backlog LoadBacklog(Backlog stored, JobRetry policy, Moment now) =>
        stored.ListOwedSpans()
            .ChangeOwed(range => range with { RepeatAt = now.At(range.RepeatAt, policy.MaxDelay)?.Wall });

    private static SavedRun Save(JobRun run) => new(run.Id, run.Time)
    {
        Attempts = run.Attempts,
        IsScheduled = run.Cause == RunCause.Schedule,
        IsRequested = run.WasRequested,
        Version = run.Version,
        DroppedAs = run.State is RunState.Missed or RunState.Canceled ? run.Outcome : null,
    };

    private static JobRun Load(RunningRetry retry) =>
        new(retry.RunId, retry.Attempt.ScheduledTime!.Value, retry.IsOwed ? RunCause.Owed : RunCause.Retry)
        {
            State = RunState.Running,
            Attempts = retry.Attempt.Attempts,
        };

    private static JobRun? LoadCurrent(JobHistory past, JobRetry policy, Moment now)
    {
        if ((past.Plan.Current ?? Infer(past, now)) is not { } run)
            return null;

        var loaded = Load(run, past.Plan, past.HasCrashed, past.WasInterrupted);
        return loaded.IsWaiting ? loaded with { RepeatAt = now.At(past.Plan.RepeatAt, policy.MaxDelay) } : loaded;
    }

    private static RunState GetIdleState(SavedRun run, SavedPlan plan, bool wasInterrupted)
    {
        if (run.DroppedAs is not null)
            return run.DroppedAs == PastRun.Canceled ? RunState.Canceled : RunState.Missed;

        if (plan.RepeatAt is not null)
            return wasInterrupted ? RunState.WaitingAfterInterruption : RunState.WaitingAfterFailure;

        // A run-once job that is due again has its time in the schedule position.
        if (run.Version is not null && plan.Scheduled is not null)
            return wasInterrupted ? RunState.WaitingAfterInterruption : RunState.Due;

        return wasInterrupted ? RunState.Interrupted : RunState.Failed;
    }

    /// <summary>A plan without a current run, such as a service's, can still show an open attempt.</summary>
    private static SavedRun? Infer(JobHistory past, Moment now)
    {
        var isOpen = past.HasCrashed || past.Plan.RepeatAt is not null;
        return isOpen ? new(RunIds.OfDueTime(now.Wall), now.Wall) { IsRequested = true } : null;
    }
}
