namespace AspireElection.Jobs;

/// <summary>The state from which <see cref="JobRules"/> decides when a job runs.</summary>
/// <param name="Schedule">The schedule that the other members were planned for.</param>
/// <param name="Control">The applied commands, with the last run request that needs no further run.</param>
internal sealed record JobPlan(JobSchedule Schedule, JobControlRecord Control)
{
    /// <summary>The next run by the schedule, or null if there is none.</summary>
    public DueTime? Scheduled { get; init; }

    /// <summary>When the last run, which failed or was interrupted, is repeated.</summary>
    public DueTime? RetryAt { get; init; }

    /// <summary>Before this time, a job that keeps crashing its nodes runs only on request.</summary>
    public DueTime? HeldUntil { get; init; }

    /// <summary>The earliest scheduled time for which a run has started, and that no success has followed.</summary>
    public DateTimeOffset? DueSince { get; init; }

    /// <summary>The scheduled time after <see cref="DueSince"/>, or null once an attempt has failed.</summary>
    public DateTimeOffset? FirstAttemptUntil { get; init; }

    public RetryState Retry { get; init; }

    /// <summary>The failures since the last success. Unlike the backoff, they outlast a new run.</summary>
    public int FailedRuns { get; init; }

    public DateTimeOffset? LastRun { get; init; }

    /// <summary>The ID of the latest run request that is known.</summary>
    public long Request { get; init; }

    /// <summary>The ID of the latest run request for which a run has started.</summary>
    public long StartedRequest { get; init; }

    /// <summary>Whether a requested run has yet to start.</summary>
    public bool IsRequested { get; init; }

    /// <summary>The ID and time of that run, unless it only repeats an interrupted one.</summary>
    public Occurrence? NewRequest { get; init; }

    /// <summary>The IDs of the latest of the <see cref="KeyRequests"/> that is known, and that has started.</summary>
    public (long Known, long Started) KeyRequest { get; init; }

    /// <summary>The last occurrence, if it has not succeeded.</summary>
    public Occurrence? Unfinished { get; init; }

    public SavedPlan Save() => new()
    {
        Schedule = Schedule.ToString(),
        Version = Schedule.Version,
        Control = Control,
        StartedRequest = StartedRequest,
        Scheduled = Scheduled?.Wall,
        RetryAt = RetryAt?.Wall,
        HeldUntil = HeldUntil?.Wall,
        DueSince = DueSince,
        FirstAttemptUntil = FirstAttemptUntil,
        Retry = Retry,
        KeyRequest = KeyRequest.Started,
        Unfinished = Unfinished,
        FailedRuns = FailedRuns,
    };
}

internal enum RunReason
{
    Schedule,
    Retry,
    Request,
}

/// <summary>What to do about a job: run it, wait until a time, or, if both members are null, nothing.</summary>
internal readonly record struct JobDecision(RunReason? Run, DueTime? WaitUntil);
