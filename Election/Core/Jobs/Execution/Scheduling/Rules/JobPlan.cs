namespace AspireElection.Jobs;

/// <summary>The state from which <see cref="JobRules"/> decides when a job runs.</summary>
/// <param name="Schedule">The schedule that the other members were planned for.</param>
/// <param name="Control">The applied commands, with the last run request that needs no further run.</param>
internal sealed record JobPlan(JobSchedule Schedule, JobControlRecord Control)
{
    /// <summary>The schedule position: the first occurrence that has neither started nor been closed.</summary>
    public DueTime? Scheduled { get; init; }

    /// <summary>The latest run, unless it is done. It stays when it is closed, because a request reopens it.</summary>
    public JobRun? Current { get; init; }

    public RequestState Requests { get; init; } = RequestState.None;

    public RetryQueue Retries { get; init; } = RetryQueue.None;

    public FailureState Failures { get; init; } = FailureState.None;

    public Backlog Backlog { get; init; } = Backlog.None;

    /// <summary>The ID of the last dismissal that has been applied to <see cref="Backlog"/>.</summary>
    public long ServedDismissal { get; init; }

    /// <summary>The versions of a run-once job that wait for a request. Null if none has ever been canceled.</summary>
    public IReadOnlyList<CanceledVersion>? CanceledVersions { get; init; }

    /// <summary>When the last attempt of a current run started.</summary>
    public DateTimeOffset? LastRun { get; init; }

    /// <summary>The latest scheduled time for which a run is known.</summary>
    public DateTimeOffset? LastScheduledTime { get; init; }

    /// <summary>The latest cron occurrence that has succeeded.</summary>
    public DateTimeOffset? LastDone { get; init; }

    /// <summary>
    /// When a cron job's key was first returned, even if it has left and returned since. It is the Unix epoch for a key
    /// of the job's first listing, and null without a key source.
    /// </summary>
    public DateTimeOffset? FirstListedAt { get; init; }

    /// <summary>The last edit from one cron schedule to another, or null.</summary>
    public ScheduleEdit? Edit { get; init; }

    /// <summary>The daily occurrence with the latest date that has a run, in the zone in which it was due.</summary>
    public DateTimeOffset? LastServed { get; init; }

    /// <summary>When an edited daily schedule continues the unfinished run of its first date, or null.</summary>
    public Continuation? Continuation { get; init; }

    /// <summary>What has passed outside the times of the partition's key. Null without a key source.</summary>
    public KeyCoverage? Coverage { get; init; }

    /// <summary>Until when the key was absent, if it has come back with this term.</summary>
    public DateTimeOffset? AbsentUntil { get; init; }

    /// <inheritdoc cref="Commands.Disabling"/>
    public PauseCommand? Disabling { get; init; }

    /// <summary>When the last attempt of this term started.</summary>
    public DateTimeOffset? BusySince { get; init; }

    /// <summary>When the last attempt of this term ended.</summary>
    public DateTimeOffset? BusyUntil { get; init; }

    /// <summary>The runs that have been closed since the plan was last recorded.</summary>
    public IReadOnlyList<ClosedRun> Closed { get; init; } = [];

    /// <summary>What else has been listed since the plan was last recorded.</summary>
    public IReadOnlyList<ListingNotice> Notices { get; init; } = [];

    /// <summary>The run whose attempt is executing, or null.</summary>
    public JobRun? Running => Retries.Running ?? (Current is { State: RunState.Running } ? Current : null);

    /// <summary>Whether the occurrences that pass are owed, instead of listed.</summary>
    public bool Owes => Backlog.OwedSince is not null;

    /// <inheritdoc cref="Backlog.IsRemoved"/>
    public bool IsRemoved => Backlog.IsRemoved;

    /// <summary>The number of occurrences before the schedule position that have not succeeded.</summary>
    public long RemainingCount => Backlog.Listed.Count + Backlog.Owed.Count +
        (Current is { IsOpen: true, Cause: RunCause.Schedule } run && !Backlog.Contains(run.Time) ? 1 : 0);

    /// <summary>Whether anything starts without a further command.</summary>
    public bool HasWork =>
        Scheduled is not null || Current is { IsWaiting: true } || Requests.IsPending || !Backlog.Owed.IsEmpty;

    /// <summary>Returns the <see cref="JobContext.ScheduledTime"/>. An occurrence keeps its own offset.</summary>
    public DateTimeOffset LocalTimeOf(JobRun run) =>
        Schedule.IsCron && run.Cause != RunCause.Request ? run.Time : Schedule.ToLocal(run.Time);

    /// <summary>Whether a run was closed, skipped or dismissed since a plan was saved. Coming due is no move.</summary>
    public bool HasMovedSince(SavedPlan saved) =>
        Closed.Count > 0 || ServedDismissal != saved.ServedDismissal ||
        Backlog != (saved.Backlog ?? Backlog.None) ||
        (saved.Scheduled is { } position && position != Scheduled?.Wall);
}

internal enum RunReason
{
    Schedule,

    /// <summary>The policy repeats a run that failed or was interrupted.</summary>
    Repeat,
    Request,

    /// <summary>An operator retries or backfills an occurrence.</summary>
    Retry,

    /// <summary>An earlier occurrence is owed.</summary>
    Owed,
}

/// <summary>What to do about a job: run it, wait until a time, or, if both members are null, nothing.</summary>
internal readonly record struct JobDecision(RunReason? Run, DueTime? WaitUntil);
