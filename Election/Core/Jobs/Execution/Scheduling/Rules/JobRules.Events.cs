namespace AspireElection.Jobs;

// The events of a term, in the order in which a scheduler's loop raises them.
internal static partial class JobRules
{
    /// <summary>Applies the time and the latest commands, while no attempt is executing.</summary>
    public static JobPlan Update(JobPlan plan, Commands commands, Moment now) =>
        Update(plan, commands, plan.Scheduled, now);

    /// <summary>
    /// Decides what starts next: a request, a catch-up, what is due by the schedule or the retry policy, an operator's
    /// retry, and last an owed occurrence that has failed. A pause holds back all but an operator's runs.
    /// </summary>
    public static JobDecision Decide(JobPlan plan, Moment now)
    {
        if (plan.IsRemoved)
            return default;

        if (plan.Requests.IsPending)
            return new(RunReason.Request, WaitUntil: null);

        var owed = FindNextOwed(plan, now);
        DueTime? owedAt = owed is null ? null : NextOwedStart(plan, owed, now);
        if (IsCatchingUp(plan) && now.HasReached(owedAt))
            return new(RunReason.Owed, WaitUntil: null);

        var due = plan.Control.IsSuspended ? null : NextAutomaticStart(plan, now);
        if (now.HasReached(due))
            return new(now.HasReached(plan.Scheduled) ? RunReason.Schedule : RunReason.Repeat, WaitUntil: null);

        if (plan.Retries.Waiting.Count > 0)
            return new(RunReason.Retry, WaitUntil: null);

        if (now.HasReached(owedAt))
            return new(RunReason.Owed, WaitUntil: null);

        var continuesAt = plan.Continuation?.PendingAt is { } at ? new DueTime(at) : (DueTime?)null;
        DueTime?[] changes = [due, owedAt, continuesAt, NextChangeInSuspension(plan, now)];
        return new(Run: null, WaitUntil: changes.Where(time => time is not null).MinBy(time => now.Until(time!.Value)));
    }

    /// <summary>Starts an attempt, which is then <see cref="JobPlan.Running"/>.</summary>
    public static JobPlan Start(JobPlan plan, RunReason reason, Moment now)
    {
        plan = StartAttempt(plan, reason, now);
        return NoteStartedDate(plan, plan.Running!);
    }

    private static JobPlan StartAttempt(JobPlan plan, RunReason reason, Moment now)
    {
        // An occurrence may have come due since the decision.
        plan = Replace(plan, now) with { BusySince = now.Wall };
        var isPassed = reason is RunReason.Schedule or RunReason.Repeat && IsCatchingUp(plan);
        if (reason == RunReason.Owed || isPassed)
            return StartOwed(plan, now);

        if (reason == RunReason.Retry && plan.Retries.Waiting[0] is { Through: not null } range)
            plan = plan with { Retries = plan.Retries.Begin(range) };

        if (reason == RunReason.Retry && plan.Retries.Waiting[0] is { IsBackfill: true } backfill)
            plan = PassBackfilled(plan, backfill, now);

        if (reason == RunReason.Retry && FindRetriedRun(plan, plan.Retries.Waiting[0], now) is { } retried)
        {
            var isEarlierOccurrence = retried.Cause == RunCause.Retry;
            return isEarlierOccurrence
                ? plan with { Retries = plan.Retries with { Running = retried.Started() } }
                : StartCurrent(plan, retried, reason, now);
        }

        var run = FindNextRun(plan, now);
        if (plan.Requests.IsPending)
        {
            run = run with { Id = plan.Requests.Latest?.Id ?? run.Id, WasRequested = true };
            plan = ServeRequests(plan);
        }

        if (run.Time != plan.Current?.Time)
            plan = CloseWaitingRun(plan);

        // A request during a pause serves the latest occurrence, and so passes those before it.
        var isDueWhileSuspended = plan.Control.IsSuspended && now.HasReached(plan.Scheduled);
        if (isDueWhileSuspended && plan.Schedule.IsCron)
            plan = PassOverSuspended(plan, run.Time, now);

        // An attempt that is repeated or requested does not shift the schedule.
        if (now.HasReached(plan.Scheduled))
            plan = AdvanceSchedule(plan, now);

        return StartCurrent(plan, run, reason, now);
    }

    public static JobPlan End(JobPlan plan, JobResult result, JobRetry policy, Moment now)
    {
        plan = plan with { BusyUntil = now.Wall };
        // A planned handover is neither a failure nor a crash.
        var repeatsInterruption = policy.Allows(retries: 1);
        if (plan.Retries.Running is { Cause: RunCause.Owed })
            return EndOwed(plan, result, policy, now);

        if (plan.Retries.Running is not null)
            return EndRetry(plan, result.Outcome, repeatsInterruption);

        // A success leaves no current run that would show which backfill it has served.
        if (result.Outcome != RunOutcome.Stopped && RunIds.IsBackfill(plan.Current?.Id))
            plan = plan with { Retries = plan.Retries.ServeThrough(plan.Current?.Id) };

        plan = result.Outcome switch
        {
            RunOutcome.Failed => Fail(plan, result, policy, now),
            RunOutcome.Stopped => Interrupt(plan, repeatsInterruption, now),
            RunOutcome.Canceled => CloseCurrent(plan, RunState.Canceled),
            _ => CloseCurrent(plan, RunState.Done),
        };
        return MarkServed(plan);
    }

    /// <summary>A cancel names the <paramref name="storedPosition"/>, which the other rules may have moved.</summary>
    private static JobPlan Update(JobPlan plan, Commands commands, DueTime? storedPosition, Moment now)
    {
        if (commands.Listing?.RemovedAt is { } removedAt)
            return UpdateRemoved(plan, commands, removedAt, now);

        plan = ApplyKeyTimes(plan, commands.Listing, now);
        plan = CorrectForClock(plan, now);
        plan = SkipServedDate(plan, now);
        plan = ApplyControl(plan, commands, now);
        plan = SkipDisabled(plan, now);
        plan = ListPausedOccurrences(plan, commands, now);
        plan = ContinueAtNewTime(plan, now);
        plan = ReceiveRequests(plan, commands, now);
        if (commands.Cancel is { } cancel)
            plan = CancelOwed(Cancel(plan, cancel, storedPosition, now), cancel, commands.Key);

        plan = Replace(plan, now);
        plan = EnforceStartWindow(plan, now);
        plan = Dismiss(plan, commands);
        plan = SelectRetry(plan, commands, now);
        return MarkServed(plan);
    }

    /// <summary>
    /// Returns the earlier of the next attempt and the next scheduled run, or null if there is neither. The delay after
    /// repeated crashes postpones both.
    /// </summary>
    private static DueTime? NextAutomaticStart(JobPlan plan, Moment now)
    {
        if ((plan.Current?.RepeatAt ?? plan.Scheduled) is not { } due)
            return null;

        if (plan.Scheduled is { } scheduled && now.Until(scheduled) < now.Until(due))
            due = scheduled;

        return plan.Failures.HeldUntil is { } held && now.Until(held) > now.Until(due) ? held : due;
    }

    private static JobPlan StartCurrent(JobPlan plan, JobRun run, RunReason reason, Moment now)
    {
        var failures = plan.Failures;
        var followsFailure = run.State is RunState.WaitingAfterFailure or RunState.Failed || run.Version is not null;
        var followsCrash = run.Attempts > 0 && failures.Backoff.Crashes > 0;
        var isRestart = followsFailure || followsCrash;
        if (isRestart && run.Cause == RunCause.Schedule)
        {
            // The attempt may last one interval before the job is overdue. Without a next run, there is no limit.
            var interval = plan.Scheduled?.Wall - run.Time;
            failures = failures.AfterRestart(until: now.Wall + interval);
        }

        var backoff = failures.Backoff;
        return plan with
        {
            Current = run.Started() with { Version = plan.Schedule.Version },
            LastRun = now.Wall,
            LastScheduledTime = run.Time,
            Failures = failures with
            {
                Backoff = reason == RunReason.Repeat ? backoff : backoff.WithoutFailures(),
                HeldUntil = null,
            },
        };
    }

    private static JobPlan Fail(JobPlan plan, JobResult result, JobRetry policy, Moment now)
    {
        plan = plan with { Failures = plan.Failures.AfterFailure(result, policy) };
        var backoff = plan.Failures.Backoff;
        if (result.ReturnedLate || !policy.Allows(backoff.Failures))
            return CloseCurrent(plan, RunState.Failed);

        var repeatAt = now.After(policy.GetDelay(backoff.Level));
        return plan with { Current = plan.Current! with { State = RunState.WaitingAfterFailure, RepeatAt = repeatAt } };
    }

    private static JobPlan Interrupt(JobPlan plan, bool repeats, Moment now)
    {
        if (!repeats)
            return CloseCurrent(plan, RunState.Interrupted);

        var waiting = plan.Current! with { State = RunState.WaitingAfterInterruption, RepeatAt = now.After(default) };
        return KeepInterruptedRequest(plan with { Current = waiting });
    }

    /// <summary>A retry gets one attempt. After an interruption it stays in the queue if it may be repeated.</summary>
    private static JobPlan EndRetry(JobPlan plan, RunOutcome outcome, bool repeatsInterruption)
    {
        var run = plan.Retries.Running!;
        var retries = plan.Retries with { Running = null };
        var staysInQueue = outcome == RunOutcome.Stopped && repeatsInterruption;
        if (!staysInQueue)
            retries = retries.AfterAttempt(run);

        var state = StateAfter(outcome);
        // The occurrence stays the current run until the one that has replaced it starts.
        var isCurrentDone = state == RunState.Done && plan.Current?.Time == run.Time;
        return Close(plan with { Retries = retries, Current = isCurrentDone ? null : plan.Current }, run, state);
    }

    private static RunState StateAfter(RunOutcome outcome) => outcome switch
    {
        RunOutcome.Failed => RunState.Failed,
        RunOutcome.Stopped => RunState.Interrupted,
        RunOutcome.Canceled => RunState.Canceled,
        _ => RunState.Done,
    };
}
