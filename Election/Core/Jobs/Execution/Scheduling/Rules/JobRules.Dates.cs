namespace AspireElection.Jobs;

// A date of a job that is due at most daily has one run, whatever becomes of its time and its zone. The date of an
// occurrence is its local date in the zone in which it was due.
internal static partial class JobRules
{
    /// <summary>Notes the date of a run that starts. An extra run repeats the last occurrence.</summary>
    private static JobPlan NoteStartedDate(JobPlan plan, JobRun run)
    {
        if (!plan.Schedule.IsCron || !plan.Schedule.IsAtMostDaily(run.Time))
            return plan;

        return NoteIfDaily(plan, run.Cause == RunCause.Request ? FindLastDue(plan, run.Time) : run.Time);
    }

    /// <summary>Notes the dates that have succeeded or are unfinished. A stored plan may lack them.</summary>
    private static JobPlan NoteServedDates(JobPlan plan)
    {
        if (!plan.Schedule.IsCron)
            return plan;

        var ranges = plan.Backlog.Listed.Ranges.TakeLast(1).Concat(plan.Backlog.Owed.Ranges.TakeLast(1));
        foreach (var range in ranges.Where(range => range.IsDaily))
            plan = NoteDate(plan, range.ToLocal(range.Last));

        if (plan.Current is { Cause: RunCause.Schedule } run)
            plan = NoteIfDaily(plan, run.Time);

        return plan.LastDone is { } done ? NoteIfDaily(plan, done) : plan;
    }

    /// <summary>Ignores a time that is known to belong neither to this schedule nor to the previous one.</summary>
    private static JobPlan NoteIfDaily(JobPlan plan, DateTimeOffset time)
    {
        if (plan.Edit is { } edit && edit.LastDue == time)
            return edit.WasDaily ? NoteDate(plan, edit.LastDue) : plan;

        var isOwn = plan.Schedule.Unbounded.HasOccurrenceAt(time) && !(time < plan.Edit?.First);
        return isOwn && plan.Schedule.IsAtMostDaily(time) ? NoteDate(plan, plan.Schedule.ToLocal(time)) : plan;
    }

    private static JobPlan NoteDate(JobPlan plan, DateTimeOffset occurrence) =>
        occurrence.Date <= plan.LastServed?.Date ? plan : plan with { LastServed = occurrence };

    /// <summary>Whether an earlier schedule has a run for the date of an occurrence, or for a later date.</summary>
    private static bool IsDateServed(JobPlan plan, DateTimeOffset occurrence, DateTimeOffset now)
    {
        // A date in the future was served by a clock that was ahead.
        if (plan.LastServed is not { } served || served - now > Moment.MaxClockSkew)
            return false;

        return occurrence.Date <= served.Date && plan.Schedule.IsAtMostDaily(occurrence);
    }

    /// <summary>An extra run can serve the date of the position after the edit.</summary>
    private static JobPlan SkipServedDate(JobPlan plan, Moment now) =>
        plan.Scheduled?.Wall is { } position && IsDateServed(plan, position, now.Wall)
            ? MoveToUnservedDate(plan, position, now)
            : plan;

    /// <summary>Begins an edited schedule at an occurrence, or at the first later one whose date has no run.</summary>
    private static JobPlan MoveToUnservedDate(JobPlan plan, DateTimeOffset? first, Moment now)
    {
        while (first is { } time && IsDateServed(plan, time, now.Wall))
        {
            plan = plan.Schedule.Includes(time) ? PassServedDate(plan, time) : plan;
            first = plan.Schedule.Unbounded.NextAfter(time);
        }

        if (first is not { } position)
            return plan with { Scheduled = null };

        var isDaily = plan.Schedule.IsAtMostDaily(position);
        var coverage = isDaily ? plan.Coverage?.WithoutDatesFrom(position.Date) : plan.Coverage;
        return MoveSchedule(plan, plan.Schedule.NextAfter(position.AddTicks(-1)), now) with
        {
            Edit = plan.Edit is { } edit ? edit with { First = position } : null,
            Coverage = coverage is null ? null : coverage with { Through = position.AddTicks(-1) },
        };
    }

    /// <summary>The new time continues the run of its date. It is given up if that run is finished.</summary>
    private static JobPlan PassServedDate(JobPlan plan, DateTimeOffset time)
    {
        var served = plan.LastServed!.Value;
        if (time.Date != served.Date)
            return GiveUp(plan, time);

        // An extra run is never listed, so nothing would show that its date is still without a success.
        var isUnrecorded = !(plan.LastDone >= served) && !plan.Backlog.Contains(served);
        if (isUnrecorded && plan.Current is { Cause: RunCause.Request } extra)
        {
            var run = JobRun.Scheduled(served) with { Attempts = extra.Attempts };
            plan = plan with { Backlog = plan.Backlog.List(ToRange(plan, run)) };
        }

        return plan with { Continuation = new(served, time) };
    }

    /// <summary>Opens the unfinished run of a date when its new time has come, as an occurrence would start.</summary>
    private static JobPlan ContinueAtNewTime(JobPlan plan, Moment now)
    {
        if (plan.Continuation is not { HasBegun: false, Occurrence: var time, At: var at } continuation)
            return plan;

        var current = plan.Current is { Cause: RunCause.Schedule } run && run.Time == time ? run : null;
        if (current is null && !plan.Backlog.Contains(time))
            return GiveUp(plan with { Continuation = null }, at);

        if (at > now.Wall)
            return plan;

        plan = plan with { Continuation = continuation with { HasBegun = true } };
        // An owed occurrence gets its attempts anyway, and one that a key has gained late waits for an operator.
        var unfinished = current ?? (plan.Backlog.Listed.Find(time) is { Attempts: > 0 } listed
            ? JobRun.Scheduled(time) with { Attempts = listed.Attempts }
            : null);
        if (unfinished is null || !MayContinue(plan, continuation, now))
            return plan;

        plan = current is null ? CloseWaitingRun(plan) : plan;
        if (current is null && plan.Current is { IsOpen: true })
            return plan;

        var state = unfinished.Attempts > 0 ? RunState.WaitingAfterFailure : RunState.WaitingAfterInterruption;
        return plan with
        {
            // A cancel of the earlier attempts must not apply to the new ones.
            Current = unfinished with { Id = RunIds.OfDueTime(at), State = state, RepeatAt = new DueTime(at) },
            Failures = plan.Failures.Expect(at) with { Backoff = plan.Failures.Backoff.WithoutFailures() },
        };
    }

    private static bool MayContinue(JobPlan plan, Continuation continuation, Moment now)
    {
        if (!plan.Schedule.Includes(continuation.Occurrence))
            return false;

        var suspension = plan.Control.GetLastSuspension(now.Wall);
        var wasSuspended = suspension?.Contains(continuation.At, now.Wall) == true;
        return plan.Owes ? !(wasSuspended && suspension!.WasDisabled) : !wasSuspended && !HasDueOccurrence(plan, now);
    }

    /// <summary>Notes a success. That of an extra run also finishes the occurrence that it repeats.</summary>
    private static JobPlan FinishDate(JobPlan plan, JobRun run)
    {
        var done = run.Cause == RunCause.Request ? FindLastDue(plan, run.Time) : run.Time;
        var backlog = plan.Continuation?.Occurrence == done ? plan.Backlog.Remove(done) : plan.Backlog;
        return plan with { LastDone = plan.LastDone > done ? plan.LastDone : done, Backlog = backlog };
    }

    private static JobPlan GiveUp(JobPlan plan, DateTimeOffset time) =>
        Close(plan, JobRun.Scheduled(time), RunState.GivenUp);
}
