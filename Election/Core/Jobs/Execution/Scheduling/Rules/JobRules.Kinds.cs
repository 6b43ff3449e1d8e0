namespace AspireElection.Jobs;

// How a cron job continues after a release has moved it from the leader to partitions, or back.
internal static partial class JobRules
{
    /// <summary>Moves the schedule position past the occurrences that the other kind has served.</summary>
    public static JobPlan OnKindChanged(JobPlan plan, OtherKind? other, Moment now)
    {
        other = plan.Schedule.IsCron ? other?.On(plan.Schedule) : null;
        if (!(plan.Scheduled?.Wall < other?.ServedBefore))
            return plan;

        var next = plan.Schedule.NextAfter(other!.ServedBefore.AddTicks(-1));
        plan = ForgetClosedRun(CloseWaitingRun(plan)) with { Failures = FailureState.None };
        plan = MoveSchedule(plan, next, now);
        // A run would repeat the work of the partitions that have finished, so an operator decides.
        return other.PartlyServedFrom is { } first
            ? ListPassed(plan, first, other.ServedBefore, wasPaused: false)
            : plan;
    }

    /// <summary>Gives a job without a record the other kind's position, so that the change loses no run.</summary>
    private static JobHistory InheritPosition(JobHistory past, JobSchedule schedule, Commands commands, Moment now)
    {
        var isNew = past.Plan.Schedule is null && commands.Listing?.ListedSince is null;
        if (!isNew || !schedule.IsCron || commands.OtherKind is not { HasSameSchedule: true } other)
            return past;

        // The other kind's record is kept for a rollback, and says nothing about a partition that begins much later.
        var position = other.ServedBefore;
        var isRecent = schedule.NextAfter(position) > now.Wall || now.Wall - position < WorkDefinition.RolloutTime;
        if (!isRecent)
            return past;

        var first = other.PartlyServedFrom ?? position;
        // A key in another zone may still have the time of the other kind's last date ahead.
        var served = schedule.IsAtMostDaily(first)
            ? schedule.LatestOccurrence(first.AddTicks(-1))
            : (DateTimeOffset?)null;
        var plan = past.Plan with { Schedule = schedule.ToString(), Scheduled = first, LastServed = served };
        return past with { Plan = plan };
    }
}
