namespace AspireElection.Jobs;

/// <summary>How far a job or partition has come, as an operator's commands need to know it.</summary>
/// <param name="Current">The latest run, unless it is done.</param>
/// <param name="Scheduled">The first occurrence that has neither started nor been closed.</param>
/// <param name="Request">The last run request that has started or needs no run.</param>
/// <param name="KeyRequest">The last such request for this partition alone.</param>
/// <param name="Retry">The last retry that needs no further attempt.</param>
/// <param name="HasFailure">Whether the job has failed or lacks a success, which its health may report.</param>
internal sealed record RunPosition(
    SavedRun? Current, DateTimeOffset? Scheduled, long Request, long KeyRequest, long Retry, bool HasFailure)
{
    public static RunPosition None { get; } = new(null, null, 0, 0, 0, false);

    /// <summary>Whether <see cref="Current"/> is running, or starts again without a command.</summary>
    public bool IsCurrentOpen { get; init; }

    /// <summary>The ID of the retry of an earlier occurrence that is running, or null.</summary>
    public long? RunningRetry { get; init; }

    /// <summary>Whether a run has started or is planned that a cancel would close.</summary>
    public bool HasActiveRun => IsCurrentOpen || RunningRetry is not null;

    public static RunPosition Of(JobRecord record, JobState state)
    {
        var plan = state.Plan ?? new SavedPlan();
        var hasFailed = state.Status == LeaderJobStatus.Failed || plan.FailedRuns > 0;
        var request = Math.Max(state.RunRequest, record.Control.RunRequest);
        var hasFailure = hasFailed || (plan.DueSince ?? plan.HeldUntil) is not null;
        // A run-once job that has failed for the last time reopens in the next term.
        var reopens = plan.Current is { Version: { } version, DroppedAs: null } && !record.Versions.Contains(version);
        var isOpen = state.Status == LeaderJobStatus.Running || plan.RetryAt is not null || reopens;
        return new(plan.Current, plan.Scheduled, request, record.KeyRequest, record.ServedRetry, hasFailure)
        {
            IsCurrentOpen = plan.Current is not null && isOpen,
            RunningRetry = record.RunningRetry?.Id,
        };
    }
}
