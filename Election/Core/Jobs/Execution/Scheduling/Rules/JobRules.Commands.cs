namespace AspireElection.Jobs;

// How pauses, requests and retries enter a plan, and when they count as served.
internal static partial class JobRules
{
    /// <summary>How often a paused job looks for commands that were read after an occurrence has passed.</summary>
    private static readonly TimeSpan CommandsWait = TimeSpan.FromSeconds(1);

    /// <summary>Adds a request from within this process.</summary>
    public static JobPlan OnRequested(JobPlan plan, string id, DateTimeOffset time) =>
        plan with { Requests = plan.Requests.Add(RequestScope.Process, id, time) };

    /// <summary>Adds the served commands of a plan that the store has acknowledged, and may have lost.</summary>
    public static JobHistory KeepServed(JobHistory past, JobPlan earlier)
    {
        var stored = past.Plan;
        var request = earlier.Control.RunRequest;
        // The request for a partition counts from its start, so it may still need another attempt.
        var isKeyRequestOpen = earlier.Running is not null || earlier.Requests.IsInterrupted;
        var plan = stored with
        {
            Control = stored.Control with { RunRequest = Math.Max(stored.Control.RunRequest, request) },
            KeyRequest = Math.Max(stored.KeyRequest, isKeyRequestOpen ? 0 : earlier.Requests.StartedForKey),
            ServedRetry = Math.Max(stored.ServedRetry, earlier.Retries.Served),
            ServedBackfill = Math.Max(stored.ServedBackfill, earlier.Retries.ServedBackfill),
        };
        return past with { Plan = plan };
    }

    private static JobPlan ApplyControl(JobPlan plan, Commands commands, Moment now)
    {
        // A job that was busy or had no leader has not seen each command.
        foreach (var earlier in commands.Pause?.ListBetween(plan.Control.Pause) ?? [])
            plan = SetControl(plan, plan.Control.Apply(commands with { Pause = earlier }, now.Wall), now);

        return SetControl(plan, plan.Control.Apply(commands, now.Wall), now);
    }

    private static JobPlan SetControl(JobPlan plan, JobControlRecord control, Moment now)
    {
        // A cron job does not wait for the resume, because what it has missed can be retried during a pause.
        var isRecordedEarly = control.IsSuspended && plan.Schedule.IsCron;
        // A resume that is older than the job's enabling does not change the time of the last resume.
        var hasEnded = plan.Control.IsSuspended && !control.IsSuspended;
        var isResumed = hasEnded || control.ResumedAt != plan.Control.ResumedAt;
        plan = EndDisablingInPause(plan with { Control = control }, now);
        return isResumed || isRecordedEarly ? ApplyLastSuspension(plan, now) : plan;
    }

    /// <summary>A pause that outlasts a disabling lists its occurrences again, as if it had begun afterwards.</summary>
    private static JobPlan EndDisablingInPause(JobPlan plan, Moment now)
    {
        if (plan.Control is not { HasAnyPause: true, IsDisabled: false, WasDisabled: true, EnabledAt: { } enabledAt })
            return plan;

        if (!plan.Schedule.IsCron || plan.Owes || enabledAt > now.Wall)
            return plan;

        plan = Suspend(plan, plan.Control.GetLastSuspension(now.Wall)! with { Until = enabledAt }, now);
        return plan with { Control = plan.Control with { WasDisabled = false, SuspendedAt = enabledAt } };
    }

    private static JobPlan ApplyLastSuspension(JobPlan plan, Moment now)
    {
        if (plan.Control.GetLastSuspension(now.Wall) is not { } suspension)
            return plan;

        if (!plan.Schedule.IsRunOnce)
            return Suspend(plan, suspension, now);

        // A run-once job skips nothing, but was not overdue while it was suspended.
        return plan.Failures.DueSince < suspension.Until
            ? plan with { Failures = plan.Failures with { DueSince = suspension.Until } }
            : plan;
    }

    /// <summary>No success is missing from before a resume, but one is expected of a run that continues.</summary>
    private static JobPlan ExpectSuccessFrom(JobPlan plan, DateTimeOffset resumedAt)
    {
        var failures = plan.Failures;
        if (failures.DueSince < resumedAt)
            failures = failures with { DueSince = null };

        var continuesEarlierRun = plan.Scheduled?.Wall < resumedAt;
        if (continuesEarlierRun)
            failures = failures.Expect(resumedAt);

        return plan with { Failures = failures };
    }

    /// <summary>Returns when an occurrence passes that closes a waiting run or is to be listed, or null.</summary>
    private static DueTime? NextChangeInSuspension(JobPlan plan, Moment now)
    {
        if (!plan.Control.IsSuspended || !plan.Schedule.IsCron || plan.Owes)
            return null;

        if (FindNextPausedOccurrence(plan) is { } paused)
            return paused > now.Wall ? new DueTime(paused) : now.After(CommandsWait);

        var hasWaitingRun = plan.Current is { IsWaiting: true } || HasDueOccurrence(plan, now);
        if (!hasWaitingRun)
            return null;

        return plan.Schedule.NextAfter(now.Wall) is { } next ? new DueTime(next) : null;
    }

    private static JobPlan ReceiveRequests(JobPlan plan, Commands commands, Moment now)
    {
        var requests = plan.Requests;
        if (commands.Request > requests.Known)
        {
            requests = requests with { Known = commands.Request };
            var isRepaired = commands.RequestApplies && commands.IsRepair && !HasUnfinishedOccurrence(plan, now);
            if (isRepaired && !requests.IsPending)
            {
                // The run that has finished the occurrence serves the request.
                requests = requests with { Started = commands.Request };
            }
            else if (commands.RequestApplies && !isRepaired)
            {
                var id = RunIds.OfRequest(commands.Request);
                requests = requests.Add(RequestScope.Job, id, commands.RequestedAt ?? now.Wall);
            }
        }

        if (commands.KeyRequest is { } own && own.Id > requests.KnownForKey)
        {
            requests = requests with { KnownForKey = own.Id };
            requests = requests.Add(RequestScope.Key, RunIds.OfKeyRequest(own.Id), own.At ?? now.Wall);
        }

        plan = plan with { Requests = requests };
        return plan.Control.IsDisabled || !HasHadOccurrence(plan, now) ? RefuseRequests(plan) : plan;
    }

    private static bool HasUnfinishedOccurrence(JobPlan plan, Moment now) =>
        now.HasReached(plan.Scheduled) || plan.Current is { Cause: RunCause.Schedule };

    /// <summary>A request for a disabled job must not start when the job is enabled again.</summary>
    private static JobPlan RefuseRequests(JobPlan plan)
    {
        foreach (var request in plan.Requests.Waiting)
            plan = CloseRequest(plan, request, RunState.Missed);

        return plan with { Requests = plan.Requests with { IsInterrupted = false } };
    }

    /// <summary>A request lifts the cancellation of every version, because an older build may serve it.</summary>
    private static JobPlan ServeRequests(JobPlan plan) => plan with
    {
        Requests = plan.Requests.AfterStart(),
        CanceledVersions = plan.CanceledVersions is { Count: > 0 } ? [] : plan.CanceledVersions,
    };

    /// <summary>An interrupted requested run is repeated even if the job is paused, unless it keeps crashing.</summary>
    private static JobPlan KeepInterruptedRequest(JobPlan plan)
    {
        var wasRequested = plan.Requests.Started > plan.Control.RunRequest ||
            plan.Current!.Id == RunIds.OfKeyRequest(plan.Requests.StartedForKey);
        var keepsCrashing = plan.Failures.Backoff.ExcessCrashes > 0;
        return plan with { Requests = plan.Requests with { IsInterrupted = wasRequested && !keepsCrashing } };
    }

    /// <summary>Serves the waiting retries up to the first one that has something to run.</summary>
    private static JobPlan SelectRetry(JobPlan plan, Commands commands, Moment now)
    {
        plan = plan with { Retries = plan.Retries.Receive(commands) };
        foreach (var retry in plan.Retries.Waiting)
        {
            if (FindRetriedRun(plan, retry, now) is { } run)
            {
                var isCanceled = commands.Cancel?.Covers(run.Id) == true;
                if (!isCanceled)
                    break;

                if (retry.IsBackfill)
                    plan = CloseBackfill(plan, retry, RunState.Canceled);
                else if (retry.Through is null)
                    plan = Close(plan, run with { Cause = RunCause.Retry, Version = null }, RunState.Canceled);
            }
            else if (retry.IsBackfill)
            {
                plan = CloseBackfill(plan, retry, RunState.Missed);
            }

            plan = plan with { Retries = plan.Retries.ServeThrough(RunIds.OfRetry(retry)) };
        }

        return plan;
    }

    /// <summary>Marks the request or retry of the current run as served, unless its attempt must be repeated.</summary>
    private static JobPlan MarkServed(JobPlan plan)
    {
        plan = MarkRetryServed(plan);
        return plan.Requests.IsPending
            ? plan
            : plan with { Control = plan.Control with { RunRequest = plan.Requests.Known } };
    }

    private static JobPlan MarkRetryServed(JobPlan plan)
    {
        // An interrupted retry that a later occurrence has replaced is repeated as the retry of an earlier one.
        var wasInterrupted = plan.Current?.State is RunState.WaitingAfterInterruption or RunState.Missed;
        var keepsCrashing = plan.Failures.Backoff.ExcessCrashes > 0;
        if (wasInterrupted && !keepsCrashing)
            return plan;

        return plan with { Retries = plan.Retries.ServeThrough(plan.Current?.Id) };
    }
}
