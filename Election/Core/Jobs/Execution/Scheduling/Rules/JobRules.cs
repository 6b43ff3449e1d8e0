namespace AspireElection.Jobs;

/// <summary>
/// Decides when a job runs. These functions have no I/O, clock or lock: <see cref="Decide"/> maps a plan to a decision,
/// and the others map a plan and an event to the next plan. <see cref="JobScheduler"/> executes the decisions.
/// </summary>
/// <remarks>
/// This file has the six rules for runs. The other files have the events that apply them, and their steps.
/// </remarks>
internal static partial class JobRules
{
    /// <summary>Rule 1, accounting: only this function ends a run, and it adds what is to be recorded.</summary>
    private static JobPlan Close(JobPlan plan, JobRun run, RunState outcome, long count = 1)
    {
        var closed = run with { State = outcome, RepeatAt = null };
        plan = plan with { Closed = [.. plan.Closed, new(closed, WasRunning: run.State == RunState.Running, count)] };
        if (outcome is RunState.Done or RunState.GivenUp)
        {
            plan = plan with { Backlog = plan.Backlog.Remove(run.Time) };
            return outcome == RunState.Done && plan.Schedule.IsCron ? FinishDate(plan, run) : plan;
        }

        if (outcome == RunState.Canceled && run.Version is { } version)
            return WithCanceledVersion(plan, version);

        return outcome == RunState.Overtaken ? plan : ListAsUnfinished(plan, closed);
    }

    /// <summary>Rule 2, replacement: the latest due occurrence closes or owes all that waits before it.</summary>
    private static JobPlan Replace(JobPlan plan, Moment now)
    {
        if (!HasDueOccurrence(plan, now))
            return plan;

        var latest = LatestDue(plan, now.Wall);
        // An occurrence that is too late to start must not end a run that is exempt from the window.
        var keepsCurrent = plan.Current is { WasRequested: true } && IsPastWindow(plan, latest, now.Wall);
        if (!keepsCurrent)
            plan = CloseWaitingRun(plan);

        return MissOccurrencesBefore(plan, latest, now);
    }

    /// <summary>
    /// Rule 3, pause: what comes due during a suspension does not run by itself. What was due before a pause continues
    /// afterwards, unless a later occurrence has passed. A job that owes its occurrences only waits.
    /// </summary>
    private static JobPlan Suspend(JobPlan plan, Suspension suspension, Moment now)
    {
        if (plan.Owes)
            return suspension.Until is { } until ? ExpectSuccessFrom(plan, until) : plan;

        var firstSkipped = FirstOccurrenceAfter(plan, suspension.From);
        var hasPassed = suspension.Contains(firstSkipped, now.Wall);
        if (hasPassed)
            plan = CloseWaitingRun(plan);

        if (hasPassed || suspension.HasEndedByEnabling)
            plan = MissOccurrencesBefore(plan, firstSkipped, now);

        if (suspension.Until is not { } resumedAt)
            return plan;

        if (plan.Current is { State: RunState.WaitingAfterFailure } failed && suspension.Drops(failed.RepeatAt?.Wall))
            plan = CloseWaitingRun(plan);

        if (hasPassed)
            plan = PassOverSuspended(plan, plan.Schedule.FirstRunFrom(firstSkipped!.Value, resumedAt), now);

        return ExpectSuccessFrom(plan, resumedAt);
    }

    /// <summary>
    /// Rule 4, cancel: it closes what its caller saw and named, and so never a later run. Waiting retries are canceled
    /// when their turn comes, in <see cref="SelectRetry"/>.
    /// </summary>
    /// <remarks>
    /// The rule applies between attempts, so it interrupts no code. <paramref name="storedDueTime"/> is the next
    /// scheduled time as the caller could read it, before other rules moved it, or null if nothing was scheduled.
    /// </remarks>
    private static JobPlan Cancel(JobPlan plan, CancelCommand cancel, DueTime? storedDueTime, Moment now)
    {
        plan = CancelInheritedRequest(CancelCurrent(plan, cancel), cancel);
        foreach (var request in plan.Requests.Waiting.Where(request => cancel.Covers(request.Run.Id)))
            plan = CloseRequest(plan, request, RunState.Canceled);

        if (HasDueOccurrence(plan, now) && storedDueTime is { } seen)
        {
            var cancelsDueRun = cancel.Covers(RunIds.OfDueTime(seen.Wall));
            // Later occurrences stay due. A stored cancel may lack its time.
            var canceledThrough = cancel.At ?? seen.Wall;
            if (cancelsDueRun)
                plan = CancelDueOccurrences(plan, canceledThrough, now);
        }

        // Canceling a run that has already ended dismisses the failure that the job's health reports.
        var dismissesFailure =
            plan.Current is not { IsOpen: true } && cancel.Covers(RunIds.OfReport(plan.Current?.Id));
        return dismissesFailure ? plan with { Failures = FailureState.None } : plan;
    }

    /// <summary>
    /// Rule 5, retry: it runs only an unfinished occurrence, and a backfill runs any. The current run continues, and
    /// another occurrence runs apart from it, so that its outcome changes only its own entry.
    /// </summary>
    private static JobRun? FindRetriedRun(JobPlan plan, RunRequest retry, Moment now)
    {
        if (plan.Control.IsDisabled || !plan.Schedule.IsCron || FindRetriedTime(plan, retry) is not { } time)
            return null;

        if (!plan.Schedule.Includes(time))
            return null;

        var id = RunIds.OfRetry(retry);
        var isReplaced = plan.Current is not { IsOpen: true } && HasDueOccurrence(plan, now);
        var retriesCurrentRun = plan.Current is { Cause: RunCause.Schedule } current && current.Time == time;
        if (retriesCurrentRun && !isReplaced)
            return plan.Current! with { Id = id, WasRequested = true };

        if (plan.Backlog.Find(time) is { } listed)
            return new JobRun(id, listed.ToLocal(listed.First), RunCause.Retry) { Attempts = listed.Attempts };

        return retry.IsBackfill ? new JobRun(id, FindLocalTime(plan, time), RunCause.Retry) : null;
    }

    /// <summary>
    /// Rule 6, run now: a request serves the latest occurrence if that is unfinished, or a run that waits for another
    /// attempt. Otherwise it is an extra run. A start without a request finds its run in the same way.
    /// </summary>
    private static JobRun FindNextRun(JobPlan plan, Moment now)
    {
        if (!plan.Schedule.IsRunOnce && now.HasReached(plan.Scheduled))
            return JobRun.Scheduled(LatestDue(plan, now.Wall));

        if (plan.Current is { Cause: RunCause.Schedule } or { IsWaiting: true })
            return plan.Current;

        // Migrations start without a request or a due time.
        return plan.Requests.Latest ?? new JobRun(RunIds.OfDueTime(now.Wall), now.Wall, RunCause.Request);
    }
}
