namespace AspireElection.Jobs;

// How an edit of a cron schedule is kept from repeating the work of a date.
internal static partial class JobRules
{
    /// <summary>Returns the latest cron occurrence up to a time that has really been due.</summary>
    public static DateTimeOffset FindLastDue(JobPlan plan, DateTimeOffset time) =>
        FindEditInEffect(plan, time)?.LastDue ?? plan.Schedule.LatestOccurrence(time);

    /// <summary>Returns the last edit if no occurrence of the edited schedule has been due until a time.</summary>
    private static ScheduleEdit? FindEditInEffect(JobPlan plan, DateTimeOffset time) =>
        plan.Edit is { } edit && edit.LastDue <= time && time < edit.First ? edit : null;

    /// <summary>Returns null unless both are cron schedules. Call it while the plan has the previous one.</summary>
    private static ScheduleEdit? DescribeEdit(JobPlan plan, JobSchedule edited, Moment now)
    {
        if (!plan.Schedule.IsCron || !edited.IsCron || edited.NextAfter(now.Wall) is not { } next)
            return null;

        return FindEditInEffect(plan, now.Wall) is { } earlier
            ? earlier with { First = next }
            : new(plan.Schedule.LatestOccurrence(now.Wall), plan.Schedule.IsAtMostDaily(now.Wall), next);
    }

    /// <summary>Notes that a past occurrence of the edited schedule is due after all.</summary>
    private static JobPlan BeginEditAt(JobPlan plan, DateTimeOffset first) =>
        plan.Edit is { } edit ? plan with { Edit = edit with { First = first } } : plan;

    /// <summary>Notes a success, and gives up the listed occurrence that it has replaced on the same date.</summary>
    private static JobPlan FinishDate(JobPlan plan, JobRun run)
    {
        var done = run.Cause == RunCause.Request ? FindLastDue(plan, run.Time) : run.Time;
        plan = plan with { LastDone = plan.LastDone > done ? plan.LastDone : done };
        if (plan.Edit is not { } edit || done < edit.First || !SharesDate(plan, done, edit.LastDue))
            return plan;

        var isListed = plan.Backlog.Contains(edit.LastDue);
        var isCurrent = plan.Current?.Time == edit.LastDue;
        return isListed && !isCurrent ? GiveUp(plan, edit.LastDue) : plan;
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
