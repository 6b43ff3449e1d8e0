namespace AspireElection.Jobs;

// How an edit of a cron schedule is kept from repeating the work of a date.
internal static partial class JobRules
{
    /// <summary>Returns the latest cron occurrence up to a time that has really been due.</summary>
    public static DateTimeOffset FindLastDue(JobPlan plan, DateTimeOffset time) =>
        FindEditInEffect(plan, time)?.LastDue ?? plan.Schedule.LatestOccurrence(time);

    /// <summary>Returns the last edit if no occurrence of the edited schedule has been due until a time.</summary>
    private static ScheduleEdit? FindEditInEffect(JobPlan plan, DateTimeOffset time) =>
        plan.Edit is { } edit && edit.IsInEffectAt(time) ? edit : null;

    /// <summary>Returns null unless both are cron schedules. Call it while the plan has the previous one.</summary>
    private static ScheduleEdit? DescribeEdit(JobPlan plan, JobSchedule edited, Moment now)
    {
        if (!plan.Schedule.IsCron || !edited.IsCron || edited.NextAfter(now.Wall) is not { } next)
            return null;

        if (FindEditInEffect(plan, now.Wall) is { } earlier)
            return earlier with { First = next };

        // A key that has had no occurrence notes the job's, which lies before its beginning.
        var previous = HasHadOccurrence(plan, now) ? plan.Schedule : plan.Schedule with { Begins = null, Ends = null };
        return new(previous.LatestOccurrence(now.Wall), plan.Schedule.IsAtMostDaily(now.Wall), next);
    }

    /// <summary>Notes that a past occurrence of the edited schedule is due after all.</summary>
    private static JobPlan BeginEditAt(JobPlan plan, DateTimeOffset first) =>
        plan.Edit is { } edit ? plan with { Edit = edit with { First = first } } : plan;

    /// <summary>Notes a success, and gives up the other schedule's occurrence on the same date.</summary>
    private static JobPlan FinishDate(JobPlan plan, JobRun run)
    {
        var done = run.Cause == RunCause.Request ? FindLastDue(plan, run.Time) : run.Time;
        plan = plan with { LastDone = plan.LastDone > done ? plan.LastDone : done };
        if (plan.Edit is not { } edit)
            return plan;

        if (done == edit.LastDue && SharesDate(plan, edit.First, done))
            return GiveUpUnfinished(plan, edit.First);

        var hasReplaced = done >= edit.First && SharesDate(plan, done, edit.LastDue);
        return hasReplaced && plan.Current?.Time != edit.LastDue ? GiveUpUnfinished(plan, edit.LastDue) : plan;
    }

    private static JobPlan GiveUpUnfinished(JobPlan plan, DateTimeOffset time)
    {
        if (plan.Current is not { Cause: RunCause.Schedule } current || current.Time != time)
            return plan.Backlog.Contains(time) ? GiveUp(plan, time) : plan;

        return GiveUp(MarkRetryServed(plan), time) with
        {
            Current = null,
            Requests = plan.Requests with { IsInterrupted = false },
            Failures = FailureState.None,
        };
    }

    private static JobPlan GiveUp(JobPlan plan, DateTimeOffset time) =>
        Close(plan, JobRun.Scheduled(time), RunState.GivenUp);

    /// <summary>Gives up the next occurrence without waiting for it, so that no reader expects it.</summary>
    private static JobPlan GiveUpRepeatedDate(JobPlan plan, Moment now)
    {
        if (plan.Scheduled?.Wall is not { } time || !RepeatsDate(plan, time))
            return plan;

        var next = plan.Schedule.NextAfter(time);
        return BeginEditAt(MoveSchedule(GiveUp(plan, time), next, now), next ?? time);
    }

    /// <summary>Whether a daily job has succeeded on the date of an occurrence, under its previous schedule.</summary>
    private static bool RepeatsDate(JobPlan plan, DateTimeOffset time) =>
        plan.LastDone is { } done && done <= plan.Edit?.LastDue && SharesDate(plan, time, done);

    private static bool SharesDate(JobPlan plan, DateTimeOffset time, DateTimeOffset other) =>
        plan.Edit is { WasDaily: true } && plan.Schedule.DateOf(time) == plan.Schedule.DateOf(other) &&
        plan.Schedule.IsAtMostDaily(time);
}
