namespace AspireElection.Jobs;

/// <summary>How one run of a job or service ended.</summary>
/// <param name="Outcome">The kind of end.</param>
/// <param name="Duration">The duration of the run.</param>
/// <param name="Text">The skip reason or error message.</param>
internal readonly record struct JobResult(RunOutcome Outcome, TimeSpan Duration, string? Text = null)
{
    /// <inheritdoc cref="PastRun.ErrorType"/>
    public string? ErrorType { get; init; }

    /// <summary>What the run has thrown, or null.</summary>
    public Exception? Exception { get; init; }

    /// <summary>Where the run has thrown, or null.</summary>
    public ErrorSite? Site { get; init; }

    /// <inheritdoc cref="PastRun.ReturnedAfterCancellation"/>
    public bool ReturnedAfterCancellation { get; init; }

    /// <summary>
    /// Whether the run has failed by returning after its time limit. It may have finished its work, and a job that is
    /// always a little late must not run all day, so it is not repeated.
    /// </summary>
    public bool ReturnedLate { get; init; }

    /// <inheritdoc cref="PastRun.TraceId"/>
    public string? TraceId { get; init; }

    /// <summary>The outcome in a job's history. Only a service is meant to be stopped.</summary>
    public string JobOutcomeName => Outcome == RunOutcome.Stopped ? PastRun.Interrupted : OutcomeName;

    /// <summary>The outcome as it appears in telemetry and in the ledger.</summary>
    public string OutcomeName => Outcome switch
    {
        RunOutcome.Done => PastRun.Done,
        RunOutcome.Skipped => "skipped",
        RunOutcome.Stopped => PastRun.Stopped,
        RunOutcome.Canceled => PastRun.Canceled,
        _ => PastRun.Failed,
    };

    /// <summary>Returns the result of a run that has thrown, without its duration.</summary>
    public static JobResult Of(Exception error) => new(RunOutcome.Failed, default, ErrorText.Of(error))
    {
        ErrorType = error.GetType().FullName,
        Exception = error,
        Site = ErrorSite.Of(error),
    };
}

internal enum RunOutcome
{
    Done,
    Skipped,

    /// <summary>The term ended, or a service was paused or disabled.</summary>
    Stopped,
    Failed,

    /// <summary>An operator has canceled the run.</summary>
    Canceled,
}
