namespace AspireElection.Jobs;

// Decides which occurrence a run is for, and when one is dropped because it was canceled or has missed its window.
internal static partial class JobRules
{
    /// <summary>Drops the next occurrence that must not start, or returns null if there is none.</summary>
    public static (JobPlan Plan, Occurrence Dropped)? TryDrop(JobPlan plan, CancelCommand? cancel, Moment now) =>
        cancel is not null && TryCancel(plan, cancel, now) is { } canceled
            ? (canceled, canceled.Unfinished!)
            : TryMiss(plan, now);

    /// <summary>Returns the occurrence that a run which starts now is for.</summary>
    private static Occurrence NextAttempt(JobPlan plan, Moment now)
    {
        var open = plan.Unfinished;
        // A run-once job is due again in each term, but for the same time.
        var isNew = now.HasReached(plan.Scheduled) && (plan.Schedule.Version is null || open is null);
        var continues = open is { IsScheduled: true } || plan.RetryAt is not null || plan.NewRequest is null;
        var run = isNew ? LatestDue(plan, now)
            : (continues ? open : null) ?? plan.NewRequest ?? Occurrence.DueAt(now.Wall) with { IsScheduled = false };
        return run with
        {
            Id = plan.NewRequest?.Id ?? run.Id,
            Attempts = run.Attempts + 1,
            IsRequested = run.IsRequested || plan.IsRequested,
            Version = plan.Schedule.Version,
            DroppedAs = null,
        };
    }

    private static Occurrence LatestDue(JobPlan plan, Moment now) =>
        Occurrence.DueAt(plan.Schedule.LatestDue(plan.Scheduled!.Value.Wall, now.Wall));

    /// <summary>Earlier releases record only since when a success is missing, and when the last run started.</summary>
    private static Occurrence? InferUnfinished(JobHistory past, JobSchedule schedule)
    {
        if (past is not { Plan.DueSince: { } since, LastRun: { } last })
            return null;
        var due = schedule.Expression is null ? last : schedule.LatestDue(since, last);
        return Occurrence.DueAt(due) with { Attempts = Math.Max(past.Plan.Failures, 1) };
    }

    private static JobPlan? TryCancel(JobPlan plan, CancelCommand cancel, Moment now)
    {
        var isPending = plan is { RetryAt: not null } or { IsRequested: true } ||
            plan is { Schedule.Version: not null, Scheduled: not null };
        if (isPending && plan.Unfinished is { DroppedAs: null } && cancel.Covers(plan.Unfinished))
            return Cancel(plan);
        // A partition that waits for its turn belongs to the same run as those that have started.
        if (Decide(plan, now).Run is not { } reason || NextAttempt(plan, now) is var next && !cancel.Covers(next))
            return null;
        var started = OnStarted(plan, reason, now);
        return Cancel(started with
        {
            // A canceled request must not take an occurrence with it that has become due since.
            Scheduled = plan.NewRequest is null ? started.Scheduled : plan.Scheduled,
            LastRun = plan.LastRun,
            Unfinished = next with { Attempts = next.Attempts - 1 },
        });
    }

    /// <summary>A canceled run is missing on purpose, so the job is neither failing nor overdue.</summary>
    private static JobPlan Cancel(JobPlan plan) => MarkServed(Settle(plan) with
    {
        Unfinished = plan.Unfinished! with { DroppedAs = PastRun.Canceled },
        Scheduled = plan.Schedule.Version is null ? plan.Scheduled : null,
        IsRequested = plan.NewRequest is not null,
        FirstAttemptUntil = null,
    });

    private static (JobPlan, Occurrence)? TryMiss(JobPlan plan, Moment now)
    {
        if (plan.Schedule.StartWindow is not { } window || plan.Control.IsSuspended)
            return null;
        if (plan is { RetryAt: { } retryAt, Unfinished: { IsRequested: false } failed } &&
            (now.HasReached(retryAt) ? now.Wall : retryAt.Wall) - failed.Time > window)
            return Miss(plan, failed);
        if (!now.HasReached(plan.Scheduled) || LatestDue(plan, now) is var due && now.Wall - due.Time <= window)
            return null;
        return Miss(plan with { Scheduled = NextAfterStart(plan, now), DueSince = plan.DueSince ?? due.Time }, due);
    }

    /// <summary>A requested run that waits for its retry is exempt, so it stays in the plan.</summary>
    private static (JobPlan, Occurrence) Miss(JobPlan plan, Occurrence late)
    {
        var missed = late with { DroppedAs = PastRun.Missed };
        return plan is { RetryAt: not null, Unfinished.IsRequested: true }
            ? (plan, missed)
            : (plan with { Unfinished = missed, RetryAt = null, FirstAttemptUntil = null }, missed);
    }
}
