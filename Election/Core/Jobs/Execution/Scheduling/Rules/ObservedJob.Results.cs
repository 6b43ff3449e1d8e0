namespace AspireElection.Jobs;

// Whether a job or a request has succeeded. The retry of an earlier occurrence affects none of this.
internal sealed partial record ObservedJob
{
    /// <summary>Whether the last attempt has thrown, and no other has started.</summary>
    public bool IsDown => Record.State?.Status == LeaderJobStatus.Failed;

    private IEnumerable<PastRun> OwnRuns =>
        Record.Runs.Where(run => !run.IsRetry && run.Outcome != PastRun.GivenUp);

    /// <summary>Whether the version has succeeded or, for another schedule, a run that no failure followed.</summary>
    public bool HasSucceeded(JobSchedule schedule)
    {
        if (schedule.Version is { } version)
            return Record.Versions.Contains(version);

        var hasEverSucceeded = Record.State?.LastSuccess is not null || OwnRuns.Any(run => run.HasSucceeded);
        if (!hasEverSucceeded || IsDown)
            return false;

        // A cancel clears the count of failures, which includes crashes. A plan without a verdict has no count.
        var isCleared = Plan.IsFailing is not null && Plan.FailedRuns <= Plan.Crashes;
        return isCleared || PastRun.LastFailureOf(Record.Runs) is null;
    }

    public bool HasFailedIn(long term) => OwnRuns.Any(run => run.HasFailed && run.Term == term);

    /// <summary>Whether the record shows that a request has started, or needs no run.</summary>
    public bool HasServed(long request) => ServedRequest >= request;

    /// <summary>Whether the record shows that a run for a request has started.</summary>
    public bool HasStarted(long request) => StartedRequest >= request;

    /// <summary>Returns the outcome of a requested run or of a later one, or null if there is none yet.</summary>
    /// <remarks>A job's keys are written independently, so its history may still end with an earlier success.</remarks>
    /// <param name="request">The request's ID.</param>
    /// <param name="earlier">The caller's previous observation. A busy job is never seen between its runs.</param>
    public string? FindOutcome(long request, ObservedJob? earlier)
    {
        if (!HasStarted(request) && Commands.Cancel?.Covers(RunIds.OfRequest(request)) == true)
            return PastRun.Canceled;

        // The leader may have served and closed the request between the reads of the record and of the commands.
        if (!HasServed(request))
            return HasWaitingRequest || IsClosed(request) ? null : PastRun.Canceled;

        if (!HasStarted(request) && Record.Control.IsDisabled)
            return PastRun.Missed;

        if (Record.State?.SucceededRequest >= request)
            return PastRun.Done;

        var seenStart = earlier?.HasServed(request) == true ? earlier.Record.State?.LastRun : null;
        if (OwnRuns.Any(run => run.HasSucceeded && run.Started == seenStart))
            return PastRun.Done;

        // A run-once job stays open for the next term after its last failure.
        if (IsDown && Record.State!.NextRun is null)
            return PastRun.Failed;

        if (IsRunning || IsCurrentOpen)
            return null;

        if (Current is { } closed && closed.Id == RunIds.OfRequest(request))
            return closed.Outcome;

        return OwnRuns.LastOrDefault(run => run.Outcome != PastRun.Missed)?.Outcome ?? PastRun.Done;
    }

    /// <summary>Describes how the last run has ended if nothing starts the job again, or returns null.</summary>
    public string? DescribeFinalOutcome(JobSchedule? schedule)
    {
        if (HasWaitingRequest)
            return null;

        if (Record.IsUnreadable && schedule is not null)
            return "has a stored state that cannot be read";

        if (schedule?.Version is { } version)
            return CanceledVersion.Contains(Record.CanceledVersions, version) ? "was canceled" : null;

        var isIdle = Record.State is { NextRun: null } && !IsRunning;
        if (schedule is not { IsManual: true } || !isIdle)
            return null;

        return OwnRuns.LastOrDefault() switch
        {
            null => null,
            { HasFailed: true } last => $"failed on {last.Node}: {last.Error}",
            var last => $"was {last.Outcome}",
        };
    }

    private bool IsClosed(long request) => Commands.Request >= request && !Commands.RequestApplies;
}
