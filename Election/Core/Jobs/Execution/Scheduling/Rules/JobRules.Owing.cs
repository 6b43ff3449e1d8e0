namespace AspireElection.Jobs;

// A job that runs every occurrence. What the other rules would list is owed, and runs apart from the current run.
internal static partial class JobRules
{
    /// <summary>Begins or ends the owing, as the schedule says.</summary>
    /// <param name="plan">The plan, with its current schedule.</param>
    /// <param name="since">When the option was first stored, if the plan lacks that.</param>
    private static JobPlan SetOwing(JobPlan plan, DateTimeOffset since)
    {
        if (plan.Schedule.OwesOccurrences == plan.Owes)
            return plan;

        var backlog = plan.Owes
            ? plan.Backlog.StopOwing(DateTimeOffset.MaxValue) with { OwedSince = null }
            : plan.Backlog with { OwedSince = since };
        return plan with { Backlog = backlog };
    }

    /// <summary>Owes the occurrences before a time. Returns from when they were owed, or else that time.</summary>
    private static (JobPlan Plan, DateTimeOffset From) Owe(JobPlan plan, DateTimeOffset first, DateTimeOffset end)
    {
        if (plan.Backlog.OwedSince is not { } since)
            return (plan, end);

        var from = first > since ? first : since.AddTicks(1);
        if (OccurrenceRange.Between(plan.Schedule, from, end) is not { } owed)
            return (plan, end);

        return (ForgetClosedRun(plan) with { Backlog = plan.Backlog.Owe(owed) }, from);
    }

    /// <summary>Moves the schedule position past a time, and owes what it passes.</summary>
    private static JobPlan OweThrough(JobPlan plan, DateTimeOffset time, Moment now)
    {
        if (!plan.Owes || plan.Scheduled?.Wall is not { } first || first > time)
            return plan;

        plan = MoveSchedule(CloseWaitingRun(plan), plan.Schedule.NextAfter(time), now);
        return PassOver(plan, first, time.AddTicks(1), plan.Control.HasAnyPause);
    }

    /// <summary>Makes room for a later occurrence. A run that has failed is reported now, and only now.</summary>
    private static JobPlan OweCurrent(JobPlan plan, JobRun run)
    {
        var hasFailed = run.State == RunState.WaitingAfterFailure;
        var ended = run with { State = hasFailed ? RunState.Failed : RunState.Interrupted, RepeatAt = null };
        var repeatAt = hasFailed ? run.RepeatAt : plan.Failures.HeldUntil;
        return plan with
        {
            Current = null,
            Backlog = plan.Backlog.Owe(ToRange(plan, ended) with { RepeatAt = repeatAt?.Wall }),
            Closed = hasFailed ? [.. plan.Closed, new(ended, WasRunning: false, Count: 1)] : plan.Closed,
        };
    }

    /// <summary>What comes due while the job is disabled is not owed, but what came due before stays so.</summary>
    private static JobPlan SkipDisabled(JobPlan plan, Moment now)
    {
        var enabledAt = plan.Control.IsDisabled ? now.Wall : plan.Control.EnabledAt;
        if (!plan.Owes || enabledAt is not { } until || !(plan.Scheduled?.Wall <= until))
            return plan;

        if (plan.Control.DisabledAt is { } disabledAt)
            plan = OweThrough(plan, disabledAt, now);

        return plan.Scheduled?.Wall <= until ? MoveSchedule(plan, plan.Schedule.NextAfter(until), now) : plan;
    }

    /// <summary>Returns the oldest owed range that need not wait, or else the one that is due next.</summary>
    private static OccurrenceRange? FindNextOwed(JobPlan plan) => plan.Control.IsSuspended
        ? null
        : plan.Backlog.Owed.Ranges.MinBy(range => range.RepeatAt ?? DateTimeOffset.MinValue);

    /// <summary>Returns when <see cref="FindNextOwed"/> may start. The delay after repeated crashes applies.</summary>
    private static DueTime NextOwedStart(JobPlan plan, OccurrenceRange owed, Moment now)
    {
        var due = new DueTime(owed.RepeatAt ?? now.Wall);
        return plan.Failures.HeldUntil is { } held && now.Until(held) > now.Until(due) ? held : due;
    }

    private static JobPlan StartOwed(JobPlan plan)
    {
        var owed = FindNextOwed(plan)!;
        var run = new JobRun(RunIds.OfDueTime(owed.First), owed.First, RunCause.Owed) { Attempts = owed.Attempts };
        return plan with { Retries = plan.Retries with { Running = run.Started() } };
    }

    private static JobPlan EndOwed(JobPlan plan, JobResult result, JobRetry policy, Moment now)
    {
        var run = plan.Retries.Running!;
        var earlier = plan.Backlog.Find(run.Time);
        var wasReported = earlier?.Outcome == PastRun.Failed;
        var crashes = result.Outcome == RunOutcome.Stopped ? plan.Retries.Crashes : 0;
        plan = plan with { Retries = plan.Retries with { Running = null, Crashes = crashes } };
        if (result.Outcome == RunOutcome.Stopped && policy.Allows(retries: 1))
        {
            var outcome = wasReported ? PastRun.Failed : PastRun.Interrupted;
            var interrupted = ToRange(plan, run) with { Outcome = outcome, RepeatAt = earlier?.RepeatAt };
            return plan with { Backlog = plan.Backlog.Owe(interrupted) };
        }

        var count = plan.Closed.Count;
        plan = Close(plan, run, StateAfter(result.Outcome));
        var closed = plan.Closed[count] with { WasReported = wasReported };
        plan = plan with { Closed = [.. plan.Closed.Take(count), closed, .. plan.Closed.Skip(count + 1)] };
        if (result.Outcome != RunOutcome.Failed || result.ReturnedLate || !policy.Allows(run.Attempts))
            return plan;

        var repeatAt = now.After(policy.GetDelay(run.Attempts)).Wall;
        return plan with { Backlog = plan.Backlog.Owe(ToRange(plan, closed.Run) with { RepeatAt = repeatAt }) };
    }

    /// <summary>
    /// Ends an attempt whose node has failed. If that keeps happening, all owed occurrences wait, and the one that may
    /// be the cause waits longest.
    /// </summary>
    private static JobPlan RecoverOwed(JobPlan plan, JobRetry policy, Moment now)
    {
        var time = plan.Retries.Running!.Time;
        var excess = plan.Retries.Crashes - BackoffState.ToleratedCrashes;
        if (excess > 0 && !policy.Allows(excess))
            return EndOwed(plan, new(RunOutcome.Stopped, default), JobRetry.Never, now);

        plan = EndOwed(plan, new(RunOutcome.Stopped, default), policy, now);
        if (excess <= 0 || plan.Backlog.Owed.Find(time) is not { } suspect)
            return plan;

        var until = now.After(policy.GetDelay(excess) / 2).Wall;
        var held = plan.Backlog.ChangeOwed(range => range.RepeatAt > until ? range : range with { RepeatAt = until });
        return plan with { Backlog = held.Owe(suspect with { RepeatAt = now.After(policy.GetDelay(excess)).Wall }) };
    }

    /// <summary>Lists what was owed when the operator canceled the job.</summary>
    private static JobPlan CancelOwed(JobPlan plan, CancelCommand cancel, string? key)
    {
        if (plan.Backlog.Owed.IsEmpty || cancel.At is not { } at || !cancel.Covers(RunIds.OfOwed(key)))
            return plan;

        return plan with { Backlog = plan.Backlog.StopOwing(at, PastRun.Canceled) };
    }
}
