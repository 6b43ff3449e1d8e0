namespace AspireElection.Jobs;

// What backfills, retries of a range and dismissals do besides the rule for retries.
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

    /// <summary>A range runs oldest first, so a current run that it contains is its last.</summary>
    private static DateTimeOffset? FindRetriedTime(JobPlan plan, RunRequest retry)
    {
        if (retry.Through is not { } through)
            return retry.At;

        var progress = plan.Retries.Range?.Id == retry.Id ? plan.Retries.Range : null;
        var from = (progress?.Through ?? retry.At!.Value).AddTicks(1);
        from = plan.Schedule.Begins > from ? plan.Schedule.Begins.Value : from;
        var current = plan.Current is { Cause: RunCause.Schedule } run ? run.Time : (DateTimeOffset?)null;
        var isCurrentInRange = current >= from && current <= through;
        return plan.Backlog.Unfinished.FindFirst(from, through) ?? (isCurrentInRange ? current : null);
    }

    /// <summary>Returns the time of a backfill with the offset under which it was due.</summary>
    private static DateTimeOffset FindLocalTime(JobPlan plan, DateTimeOffset time)
    {
        if (plan.Edit?.LastDue == time)
            return plan.Edit.LastDue;

        return plan.Schedule.HasOccurrenceAt(time) ? plan.Schedule.ToLocal(time) : time;
    }

    private static JobPlan Dismiss(JobPlan plan, Commands commands)
    {
        foreach (var dismissal in commands.Dismissals?.ListAfter(plan.ServedDismissal, commands.Key) ?? [])
        {
            var (from, through) = (dismissal.At!.Value, dismissal.Through ?? dismissal.At.Value);
            plan = EndReport(NoteServedDates(plan), dismissal);
            // The next term would list a closed current run again.
            if (plan.Current is { } current && dismissal.Covers(current.Time))
                plan = ForgetClosedRun(MarkRetryServed(plan));

            // A span is shown with the time of its last occurrence.
            if (plan.Backlog.Listed.Ranges.FirstOrDefault(range => range.IsSpan && range.Last == from) is { } span)
                plan = plan with { Backlog = plan.Backlog.Remove(span) };

            plan = plan with { Backlog = plan.Backlog.Dismiss(from, through), ServedDismissal = dismissal.Id };
        }

        return plan;
    }

    /// <summary>
    /// A dismissed occurrence is missing on purpose. The job is no longer failed if that was the last one to have an
    /// attempt, and no longer overdue if it was the latest.
    /// </summary>
    private static JobPlan EndReport(JobPlan plan, RunRequest dismissal)
    {
        // The report is then about a run that no dismissal affects.
        if (plan.Current is { } run && (run.IsOpen || !IsOccurrence(plan, run)))
            return plan;

        var attempted = plan.Backlog.Unfinished.Ranges.LastOrDefault(range => range.Attempts > 0)?.Last;
        var failures = plan.Failures;
        if (IsDismissed(attempted))
            failures = failures.WithoutFailedAttempts();
        if (IsDismissed(plan.Current?.Time ?? attempted))
            failures = failures with { DueSince = null, FirstAttemptUntil = null };
        return plan with { Failures = failures };

        // A later success has ended the report of an earlier occurrence, so the present one has another cause.
        bool IsDismissed(DateTimeOffset? time) => time is { } at && dismissal.Covers(at) && !(at < plan.LastDone);
    }
}
