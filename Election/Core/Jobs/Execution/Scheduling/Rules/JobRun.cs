namespace AspireElection.Jobs;

/// <summary>The work for one scheduled time, with all of its attempts.</summary>
/// <param name="Id">One of <see cref="RunIds"/>. A request that continues the run gives it its own ID.</param>
/// <param name="Time">See <see cref="JobContext.ScheduledTime"/>.</param>
/// <param name="Cause">What has created the run.</param>
internal sealed record JobRun(string Id, DateTimeOffset Time, RunCause Cause)
{
    public RunState State { get; init; }

    /// <summary>The number of attempts that have started.</summary>
    public int Attempts { get; init; }

    /// <summary>When the next attempt is due, while the run awaits one after a failure or an interruption.</summary>
    public DueTime? RepeatAt { get; init; }

    /// <summary>Whether an operator has started it, which exempts its later attempts from the start window.</summary>
    public bool WasRequested { get; init; }

    /// <summary>The version of a run-once job.</summary>
    public string? Version { get; init; }

    public bool IsWaiting => State is RunState.Due or RunState.WaitingAfterFailure or RunState.WaitingAfterInterruption;

    /// <summary>Whether it runs beside the current run, so that its outcome does not affect the job's health.</summary>
    public bool IsApart => Cause is RunCause.Retry or RunCause.Owed;

    public bool IsOpen => IsWaiting || State == RunState.Running;

    /// <summary>Whatever its policy, a version is attempted in each term until it is done or canceled.</summary>
    public bool ReopensInNextTerm => Version is not null && State != RunState.Canceled;

    /// <summary>The stored outcome of a run that was closed without a success.</summary>
    public string Outcome => State switch
    {
        RunState.Failed => PastRun.Failed,
        RunState.Interrupted => PastRun.Interrupted,
        RunState.Canceled => PastRun.Canceled,
        RunState.GivenUp => PastRun.GivenUp,
        _ => PastRun.Missed,
    };

    public static JobRun Scheduled(DateTimeOffset time) => new(RunIds.OfDueTime(time), time, RunCause.Schedule);

    public JobRun Started() => this with { State = RunState.Running, Attempts = Attempts + 1, RepeatAt = null };
}

internal enum RunCause
{
    Schedule,

    /// <summary>An extra run for the time of its request.</summary>
    Request,

    /// <summary>An operator's retry or backfill of an occurrence that is not the current run.</summary>
    Retry,

    /// <summary>An owed occurrence that is not the current run.</summary>
    Owed,
}

/// <summary>The first four states are open, and <see cref="JobRules"/> closes a run with one of the others.</summary>
internal enum RunState
{
    Due,
    WaitingAfterFailure,
    WaitingAfterInterruption,
    Running,

    /// <summary>The last attempt succeeded or was skipped.</summary>
    Done,
    Failed,
    Interrupted,
    Missed,

    /// <summary>An occurrence is counted as missed, but is too frequent to be recorded.</summary>
    Overtaken,
    Canceled,

    /// <summary>After an edit of the schedule, the occurrence's date already has a run.</summary>
    GivenUp,
}

/// <summary>What is to be recorded about a run that has been closed.</summary>
/// <param name="Run">The run in its final state.</param>
/// <param name="WasRunning">Whether the end of an attempt closed it, so that the attempt's record covers it.</param>
/// <param name="Count">The number of consecutive missed occurrences that end with this one.</param>
internal sealed record ClosedRun(JobRun Run, bool WasRunning, long Count)
{
    /// <summary>The first of those occurrences.</summary>
    public DateTimeOffset First { get; init; } = Run.Time;

    /// <summary>Whether an earlier failure of this owed occurrence has already been reported.</summary>
    public bool WasReported { get; init; }

    /// <summary>Whether an operator has caused the miss, so that it needs no warning.</summary>
    public bool WasPaused { get; init; }

    /// <summary>Whether the history would not show the outcome without a separate entry.</summary>
    public bool NeedsEntry => !WasRunning && Run.State is RunState.Missed or RunState.Canceled or RunState.GivenUp;
}
