namespace AspireElection.Jobs;

// What backfills and dismissals do besides the rule for retries.
internal static partial class JobRules
{
    /// <summary>Moves the position of a paused job past a backfill, which a resume would run or list again.</summary>
    private static JobPlan PassBackfilled(JobPlan plan, RunRequest backfill, Moment now)
    {
        var isHeldBack = plan.Control.IsSuspended && plan.Scheduled?.Wall <= backfill.At;
        if (!isHeldBack)
            return plan;

        return PassOverSuspended(CloseWaitingRun(plan), plan.Schedule.NextAfter(backfill.At!.Value), now);
    }

    /// <summary>
    /// A backfill that never started is closed like a request. It says nothing about its occurrence, which may have
    /// succeeded, so it leaves the unfinished ones alone.
    /// </summary>
    private static JobPlan CloseBackfill(JobPlan plan, RunRequest backfill, RunState outcome) =>
        Close(plan, new JobRun(RunIds.OfRetry(backfill), backfill.At!.Value, RunCause.Request), outcome);

    private static JobPlan Dismiss(JobPlan plan, Commands commands)
    {
        foreach (var dismissal in commands.Dismissals?.ListAfter(plan.ServedDismissal, commands.Key) ?? [])
        {
            var time = dismissal.At!.Value;
            // The next term would list a closed current run again.
            if (plan.Current?.Time == time)
                plan = ForgetClosedRun(MarkRetryServed(plan));

            var remaining = UnfinishedRun.Remove(plan.Unfinished, time);
            plan = plan with { Unfinished = remaining, ServedDismissal = dismissal.Id };
        }

        return plan;
    }
}
