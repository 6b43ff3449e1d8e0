namespace AspireElection.Jobs;

/// <summary>Follows a run request through the job's stored records. It has no I/O, clock or lock.</summary>
/// <param name="id">The request's ID.</param>
internal sealed class AwaitedRequest(long id)
{
    /// <summary>Identifies an attempt that was the latest when the request had already started.</summary>
    private DateTimeOffset? _seenStart;

    /// <summary>Whether the record does not show yet what has become of the request.</summary>
    public bool IsUnanswered(JobState? state) => (state?.Position.Request ?? 0) < id;

    /// <summary>Returns the outcome of the requested run or of a later one, or null if there is none yet.</summary>
    public string? FindOutcome(ObservedJob job)
    {
        if (IsUnanswered(job.State))
            return OpenRuns.HasWaitingRequest(job) ? null : PastRun.Canceled;

        // A job that runs back to back is never seen between its runs.
        var state = job.State!;
        if (state.LastRuns.Any(run => run.HasSucceeded && !run.IsRetry && run.Started == _seenStart))
            return PastRun.Done;

        _seenStart = state.LastRun;
        // Earlier releases record no open run, and a run-once job stays open for the next term after its last failure.
        if (state is { Status: LeaderJobStatus.Failed, NextRun: null })
            return PastRun.Failed;

        if (state.Status == LeaderJobStatus.Running || job.Position.IsCurrentOpen)
            return null;

        var last = state.LastRuns.LastOrDefault(run => run is { IsRetry: false, Outcome: not PastRun.Missed });
        return last?.Outcome ?? PastRun.Done;
    }
}
