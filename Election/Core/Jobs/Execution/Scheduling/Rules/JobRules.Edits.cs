namespace AspireElection.Jobs;

// How one cron schedule takes over from another, without losing the work that was planned.
internal static partial class JobRules
{
    /// <summary>Returns the latest cron occurrence up to a time that has really been due.</summary>
    public static DateTimeOffset FindLastDue(JobPlan plan, DateTimeOffset time)
    {
        if (FindEditInEffect(plan, time) is { } edit)
            return edit.LastDue;

        // A key may have ended before the edited schedule was due.
        var latest = plan.Schedule.ToLocal(plan.Schedule.LatestOccurrence(time));
        return plan.LastServed <= time && IsDateServed(plan, latest, time) ? plan.LastServed!.Value : latest;
    }

    /// <summary>Returns the last edit if no occurrence of the edited schedule has been due until a time.</summary>
    private static ScheduleEdit? FindEditInEffect(JobPlan plan, DateTimeOffset time) =>
        plan.Edit is { } edit && edit.IsInEffectAt(time) ? edit : null;

    /// <summary>Moves the position to the edited schedule's counterpart of the planned occurrence.</summary>
    private static JobPlan EditCron(JobPlan plan, JobSchedule edited, Moment now)
    {
        plan = NoteServedDates(plan);
        if (plan.FirstListedAt is not null)
            plan = RecordGaps(plan, now.Wall);

        if (edited.IsAtMostDaily(now.Wall))
            plan = ListDenserOccurrences(plan, now);

        var isDue = HasDueOccurrence(plan, now);
        var planned = FindNextUnhandled(plan);
        var sameDate = FindOnSameDate(plan.Schedule, edited, planned);
        var counterpart = sameDate ?? FindNearestPassed(plan, edited.Unbounded, planned, now);
        if (isDue && sameDate is null && counterpart != planned)
            plan = CloseOccurrence(plan, planned!.Value, RunState.Missed);

        var next = edited.Unbounded.NextAfter(now.Wall);
        var wasEnabled = !plan.Control.IsDisabled || counterpart <= plan.Control.DisabledAt;
        var first = counterpart < next && wasEnabled ? counterpart : next;
        plan = plan with { Schedule = edited, Edit = DescribeEdit(plan, now), Continuation = null };
        plan = AvoidServedInstant(MoveToUnservedDate(plan, first, now), now);
        if (plan.Scheduled?.Wall is not { } position || position > now.Wall)
            return plan;

        // A time that an earlier edit has closed is open again, so no retry may run it as well.
        if (isDue)
            return plan with { Backlog = plan.Backlog.Remove(position) };

        plan = MoveSchedule(ForgetClosedRun(CloseWaitingRun(plan)), edited.NextAfter(now.Wall), now);
        var presentFrom = plan.AbsentUntil > position ? plan.AbsentUntil.Value : position;
        plan = ListPassed(plan, position, presentFrom, plan.Control.HasAnyPause);
        return PassOver(plan, presentFrom, now.Wall.AddTicks(1), plan.Control.HasAnyPause);
    }

    /// <summary>
    /// After a move by a whole day, the next date has the instant of the last one, and instants identify runs and their
    /// commits. That date's run is therefore a second later.
    /// </summary>
    private static JobPlan AvoidServedInstant(JobPlan plan, Moment now)
    {
        if (plan.Scheduled?.Wall is not { } position || position != plan.LastServed)
            return plan;

        var run = JobRun.Scheduled(position.AddSeconds(1));
        plan = MoveSchedule(ForgetClosedRun(CloseWaitingRun(plan)), plan.Schedule.NextAfter(position), now);
        return plan.Owes
            ? plan with { Backlog = plan.Backlog.Owe(ToRange(plan, run)) }
            : CloseOccurrence(plan, run.Time, RunState.Missed);
    }

    /// <summary>Call it while the plan has the previous schedule. Its first occurrence is set later.</summary>
    private static ScheduleEdit DescribeEdit(JobPlan plan, Moment now)
    {
        if (FindEditInEffect(plan, now.Wall) is { } earlier)
            return earlier;

        // A key that has had no occurrence notes the job's, which lies before its beginning.
        var lastDue = HasHadOccurrence(plan, now)
            ? FindLastDue(plan, now.Wall)
            : plan.Schedule.Unbounded.LatestOccurrence(now.Wall);
        return new(lastDue, plan.Schedule.IsAtMostDaily(now.Wall), First: now.Wall);
    }

    /// <summary>Returns the edited time on the date of the planned occurrence, if both schedules are daily.</summary>
    private static DateTimeOffset? FindOnSameDate(JobSchedule previous, JobSchedule edited, DateTimeOffset? planned)
    {
        if (planned is not { } time || !previous.IsAtMostDaily(time) || !edited.IsAtMostDaily(time))
            return null;

        var moved = edited.FirstOnOrAfter(time.Date);
        return moved?.Date == time.Date ? moved : null;
    }

    /// <summary>Returns a past occurrence of the edited schedule that replaces the planned one, or null.</summary>
    private static DateTimeOffset? FindNearestPassed(
        JobPlan plan, JobSchedule edited, DateTimeOffset? planned, Moment now)
    {
        if (!(planned > now.Wall))
            return FindCatchUp(plan with { Schedule = edited }, now);

        var passed = ScheduleMove.FindPassedOccurrence(plan.Schedule.Unbounded, edited, planned.Value, now.Wall);
        // In a rolling update, the edited schedule may have been in effect at that time.
        var isAccounted = passed is { } time && (plan.LastScheduledTime >= time || plan.Backlog.Contains(time));
        return isAccounted ? null : passed;
    }

    /// <summary>A job that has become daily would repeat a date's work for each occurrence that it owes.</summary>
    private static JobPlan ListDenserOccurrences(JobPlan plan, Moment now)
    {
        if (!plan.Owes || plan.Schedule.IsAtMostDaily(now.Wall))
            return plan;

        plan = plan.Current is { Cause: RunCause.Schedule } ? CloseWaitingRun(plan) : plan;
        var denser = plan.Backlog.Owed.Ranges.Where(range => !range.IsDaily);
        return ListWithNotice(plan, [.. denser], ListingCause.BecameDaily);
    }
}
