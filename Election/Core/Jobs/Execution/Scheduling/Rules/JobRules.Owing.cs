namespace AspireElection.Jobs;

// A job that runs every occurrence. What the other rules would list is owed, and runs apart from the current run.
internal static partial class JobRules
{
    /// <summary>Leaves room for the failures of a first attempt, the latest run and a part of a range.</summary>
    private const int FullRanges = OccurrenceSet.MaxRanges - 3;

    /// <summary>An occurrence that has failed this often may fail permanently, so nothing waits for it.</summary>
    private const int AwaitedAttempts = 5;

    /// <summary>Lists the oldest owed ranges if there are more than can be stored.</summary>
    public static JobPlan LimitOwed(JobPlan plan)
    {
        if (plan.Backlog.Owed.Ranges.Count <= OccurrenceSet.MaxRanges)
            return plan;

        var backlog = plan.Backlog.JoinOwed();
        var excess = backlog.Owed.Ranges.SkipLast(OccurrenceSet.MaxRanges);
        return ListWithNotice(plan with { Backlog = backlog }, [.. excess], ListingCause.TooManyRanges);
    }

    private static JobPlan ListWithNotice(JobPlan plan, IReadOnlyList<OccurrenceRange> ranges, ListingCause cause)
    {
        if (ranges.MaxBy(range => range.Last) is not { } latest)
            return plan;

        var first = ranges.Min(range => range.First);
        var notice = new ListingNotice(cause, first, latest.ToLocal(latest.Last), ranges.Sum(range => range.Count));
        return plan with
        {
            Backlog = ranges.Aggregate(plan.Backlog, (backlog, range) => backlog.List(range)),
            Notices = [.. plan.Notices, notice],
        };
    }

    /// <summary>Begins or ends the owing, as the schedule says.</summary>
    /// <param name="plan">The plan, with its current schedule.</param>
    /// <param name="since">When the option was first stored, if the plan lacks that.</param>
    /// <param name="now">The current time.</param>
    private static JobPlan SetOwing(JobPlan plan, DateTimeOffset since, Moment now)
    {
        if (plan.Schedule.OwesOccurrences == plan.Owes)
            return plan;

        if (!plan.Owes)
            return plan with { Backlog = plan.Backlog with { OwedSince = since } };

        // In a pause, only the schedule position shows what is owed.
        plan = plan.Control.IsSuspended ? OweThrough(plan, now.Wall, now) : plan;
        return plan with { Backlog = plan.Backlog.StopOwing(DateTimeOffset.MaxValue) with { OwedSince = null } };
    }

    /// <summary>Owes the occurrences before a time. Returns from when they were owed, or else that time.</summary>
    private static (JobPlan Plan, DateTimeOffset From) Owe(JobPlan plan, DateTimeOffset first, DateTimeOffset end)
    {
        if (plan.Backlog.OwedSince is not { } since)
            return (plan, end);

        var from = first > since ? first : since.AddTicks(1);
        foreach (var enabled in ListEnabledTimes(plan, from, end))
        {
            if (OccurrenceRange.Between(plan.Schedule, enabled.Start, enabled.End) is { } owed)
                plan = ForgetClosedRun(plan) with { Backlog = plan.Backlog.Owe(owed) };
        }

        return (plan, from < end ? from : end);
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
        // The control record ignores a disabling that has ended before a resume.
        if (plan.Disabling is { IsPaused: false, Previous: not null } enabling && enabling.At <= now.Wall)
            plan = OweThrough(plan, enabling.At, now);

        var enabledAt = plan.Control.IsDisabled ? now.Wall : plan.Control.EnabledAt;
        if (!plan.Owes || enabledAt is not { } until || !(plan.Scheduled?.Wall <= until))
            return plan;

        if (plan.Control.DisabledAt is { } disabledAt)
            plan = OweThrough(plan, disabledAt, now);

        return plan.Scheduled?.Wall <= until ? MoveSchedule(plan, plan.Schedule.NextAfter(until), now) : plan;
    }

    /// <summary>Returns the owed range that starts next. First attempts and due repeats take turns.</summary>
    private static OccurrenceRange? FindNextOwed(JobPlan plan, Moment now)
    {
        if (plan.Control.IsSuspended)
            return null;

        var first = FindNextFirstAttempt(plan);
        var repeat = plan.Backlog.Owed.Ranges.Where(range => range.AwaitsRepeat).MinBy(range => range.RepeatAt);
        if (first is null || repeat is null)
            return first ?? repeat;

        var areBothDue = !(first.RepeatAt > now.Wall) && repeat.RepeatAt <= now.Wall;
        var isRepeatNext = areBothDue ? !plan.Retries.HasJustRepeated : repeat.RepeatAt < first.RepeatAt;
        return isRepeatNext ? repeat : first;
    }

    /// <summary>Returns null while the ranges are full, and a repeat is still likely to free one.</summary>
    private static OccurrenceRange? FindNextFirstAttempt(JobPlan plan)
    {
        var ranges = plan.Backlog.Owed.Ranges;
        var isFull = ranges.Count >= FullRanges;
        if (isFull && ranges.Any(range => range is { AwaitsRepeat: true, Attempts: < AwaitedAttempts }))
            return null;

        return ranges.Where(range => !range.AwaitsRepeat).MinBy(range => range.RepeatAt ?? DateTimeOffset.MinValue);
    }

    /// <summary>Whether an earlier occurrence is ready for its first attempt, which comes before the latest.</summary>
    private static bool IsCatchingUp(JobPlan plan) =>
        !plan.Control.IsSuspended && FindNextFirstAttempt(plan) is { RepeatAt: null };

    /// <summary>Returns when <see cref="FindNextOwed"/> may start. The delay after repeated crashes applies.</summary>
    private static DueTime NextOwedStart(JobPlan plan, OccurrenceRange owed, Moment now)
    {
        var due = new DueTime(owed.RepeatAt ?? now.Wall);
        return plan.Failures.HeldUntil is { } held && now.Until(held) > now.Until(due) ? held : due;
    }

    private static JobPlan StartOwed(JobPlan plan, Moment now)
    {
        var owed = FindNextOwed(plan, now)!;
        var run = new JobRun(RunIds.OfDueTime(owed.First), owed.ToLocal(owed.First), RunCause.Owed)
        {
            Attempts = owed.Attempts,
        };
        var retries = plan.Retries with { Running = run.Started(), HasJustRepeated = owed.AwaitsRepeat };
        return plan with { Retries = retries };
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
