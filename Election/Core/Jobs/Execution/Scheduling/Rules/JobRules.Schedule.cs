namespace AspireElection.Jobs;

// Where the schedule position is, and how it moves.
internal static partial class JobRules
{
    /// <summary>Whether a recurring job has an occurrence that is due, and did not come due in a suspension.</summary>
    private static bool HasDueOccurrence(JobPlan plan, Moment now)
    {
        if (plan.Schedule.IsRunOnce || !now.HasReached(plan.Scheduled))
            return false;

        return !plan.Control.IsSuspended || plan.Scheduled!.Value.Wall <= plan.Control.SuspendedAt;
    }

    private static DateTimeOffset LatestDue(JobPlan plan, DateTimeOffset time) =>
        plan.Schedule.LatestDue(plan.Scheduled!.Value.Wall, time);

    /// <summary>Returns the first occurrence from the schedule position on that is later than a time.</summary>
    private static DateTimeOffset? FirstOccurrenceAfter(JobPlan plan, DateTimeOffset time)
    {
        var position = plan.Scheduled?.Wall;
        return position <= time ? plan.Schedule.FirstRunFrom(position.Value, time) : position;
    }

    private static JobPlan MoveSchedule(JobPlan plan, DateTimeOffset? time, Moment now)
    {
        if (plan.Schedule.Period is { } period)
            return plan with { Scheduled = now.At(time, limit: period) };

        return plan with { Scheduled = time is { } occurrence ? new DueTime(occurrence) : null };
    }

    /// <summary>Moves the schedule position past a run that starts now, of which a success is then expected.</summary>
    private static JobPlan AdvanceSchedule(JobPlan plan, Moment now)
    {
        var next = NextAfterStart(plan, now);
        return plan with
        {
            Scheduled = next,
            Failures = plan.Failures.AfterScheduledStart(plan.Scheduled!.Value.Wall, next?.Wall),
        };
    }

    /// <summary>
    /// A period counts from when the run was due, so that delays do not accumulate. After a start that is half a period
    /// late, it counts from the start, so that runs are never less than half a period apart.
    /// </summary>
    private static DueTime? NextAfterStart(JobPlan plan, Moment now)
    {
        if (plan.Schedule.Period is not { } period)
        {
            var next = plan.Schedule.IsCron ? plan.Schedule.NextAfter(now.Wall) : null;
            return next is { } occurrence ? new DueTime(occurrence) : null;
        }

        var lateness = -now.Until(plan.Scheduled!.Value);
        return now.After(lateness < period / 2 ? period - lateness : period);
    }

    /// <summary>Plans a cron job again if a clock that was ahead has made it skip occurrences.</summary>
    private static JobPlan CorrectForClock(JobPlan plan, Moment now)
    {
        if (plan is not { Schedule.Expression: not null, Scheduled.Wall: var planned })
            return plan;

        if (plan.Schedule.NextAfter(now.Wall) is not { } next || next >= planned || IsDateServed(plan, next, now.Wall))
            return plan;

        // After a small backward step of the clock, an occurrence that has already run must not run again.
        var hasAlreadyRun = plan.LastRun >= next;
        var isSmallStep = plan.LastRun - now.Wall <= Moment.MaxClockSkew || plan.Schedule.NextAfter(next) == planned;
        if (hasAlreadyRun && isSmallStep)
            return plan;

        var dueSince = plan.Failures.DueSince > now.Wall ? now.Wall : plan.Failures.DueSince;
        return plan with
        {
            Scheduled = new DueTime(next),
            Failures = plan.Failures with { DueSince = dueSince },
            LastServed = plan.LastServed > now.Wall ? null : plan.LastServed,
            Coverage = plan.Coverage?.Through > now.Wall ? plan.Coverage with { Through = now.Wall } : plan.Coverage,
        };
    }
}
