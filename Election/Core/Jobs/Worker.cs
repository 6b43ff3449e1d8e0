using System.Diagnostics;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// One job or service under one lease on this node, across terms. Work that ignores its cancellation token may outlive
/// its term, and must not run twice in this process.
/// </summary>
internal sealed class Worker(WorkDefinition definition)
{
    private TaskCompletionSource? _run;
    private int _isRequested;
    private int _isYielding;
    private bool _isHeld;

    /// <summary>Raised with the number of a run and the resulting state, after that state is written.</summary>
    public event Action<int, JobState>? RunRecorded;

    public WorkDefinition Definition => definition;

    /// <summary>Whether the application's code is running, possibly past the end of its term.</summary>
    public bool IsBusy => Volatile.Read(ref _run) is not null;

    /// <summary>The number of runs that have started.</summary>
    public int StartedRuns { get; private set; }

    /// <summary>The number of runs whose result has been written.</summary>
    public int RecordedRuns { get; private set; }

    /// <summary>A job's record in the last term, for as long as no other node is known to have taken over.</summary>
    public JobJournal? Journal { get; set; }

    /// <summary>Whether a service has completed its start, and has not ended.</summary>
    public bool HasStarted { get; set; }

    /// <summary>Since when a service whose start is expected to complete has been starting, or null.</summary>
    public long? StartingSince { get; set; }

    /// <summary>Whether the work may be what keeps crashing its nodes.</summary>
    public bool IsSuspect { get; private set; }

    /// <summary>Why the work is not running as it should in the current term, or null.</summary>
    public string? Error { get; set; }

    /// <summary>Whether a job's last run failed in an earlier term.</summary>
    public bool HasFailedEarlier { get; set; }

    /// <summary>Whether the lease is to be handed over, so that no further run of a job may start.</summary>
    public bool IsYielding => Volatile.Read(ref _isYielding) == 1;

    /// <summary>Returns whether the value has changed. The full fence orders it with the start of a run.</summary>
    public bool SetYielding(bool value) => Interlocked.Exchange(ref _isYielding, value ? 1 : 0) != (value ? 1 : 0);

    public void OnTermStarted() =>
        (_isRequested, _isHeld, HasStarted, StartingSince, Error) = (0, false, false, null, null);

    /// <summary>Requests a run from within this process.</summary>
    public void RequestRun() => Volatile.Write(ref _isRequested, 1);

    public bool TakeRunRequest() => Interlocked.Exchange(ref _isRequested, 0) == 1;

    public void NotifyRunRecorded(int number, JobJournal journal)
    {
        RecordedRuns++;
        RunRecorded?.Invoke(number, journal.State);
    }

    /// <summary>Reports the crashes that a plan has counted, and the wait that they cause.</summary>
    public void ReportCrashes(WorkTerm term, RetryState retry, DueTime? heldUntil, Moment now)
    {
        var (crashes, delay) = (retry.Crashes, heldUntil is { } due ? now.Until(due) : default);
        if (delay > TimeSpan.Zero && !_isHeld)
        {
            Error = FormattableString.Invariant($"it waits, because {crashes} nodes in a row failed while running it");
            JobLog.Held(term.Logger, term.Context.Main.Election, definition.Name, crashes, delay.TotalSeconds);
        }

        (_isHeld, IsSuspect) = (delay > TimeSpan.Zero, retry.ExcessCrashes > 0);
    }

    /// <summary>Completes when no run is active, or when the term's work must stop.</summary>
    public Task WhenIdleAsync(WorkTerm term) => (Volatile.Read(ref _run)?.Task ?? Task.CompletedTask)
        .CompletesWithinAsync(Timeout.InfiniteTimeSpan, term.Election.Clock, term.Stopping);

    /// <summary>Blocks other runs until the result is disposed. Returns null if the term ends first.</summary>
    public async Task<IDisposable?> EnterAsync(WorkTerm term)
    {
        var run = new TaskCompletionSource();
        while (!term.Stopping.IsCancellationRequested)
        {
            if (Interlocked.CompareExchange(ref _run, run, null) is null)
            {
                StartedRuns++;
                return new Undo(() => Interlocked.Exchange(ref _run, null)!.SetResult());
            }

            await WhenIdleAsync(term);
        }

        return null;
    }

    /// <summary>Runs the application's code, and reports the result to the log and the telemetry.</summary>
    /// <param name="term">The current term.</param>
    /// <param name="span">The span of the run, or null.</param>
    /// <param name="run">Returns the outcome, or null if the work was stopped.</param>
    /// <param name="isRoutine">Whether the run is one of so many that only a failure is worth a log line.</param>
    public async Task<JobResult> ExecuteAsync(
        WorkTerm term, Activity? span, Func<Task<JobOutcome?>> run, bool isRoutine = true)
    {
        var (name, telemetry, logger) = (definition.Name, term.Context.Main.Telemetry, term.Logger);
        var (election, token) = (term.Leadership.Term.Election, term.Leadership.Token);
        var startedAt = term.Clock.GetTimestamp();
        telemetry.JobStarted(name);
        (RunOutcome Outcome, string? Text) end;
        string? errorType = null;
        try
        {
            end = await run() switch
            {
                null => (RunOutcome.Stopped, null),
                { SkippedBecause: { } reason } => (RunOutcome.Skipped, reason),
                _ => (RunOutcome.Done, null),
            };
        }
        catch (Exception exception)
        {
            ElectionLog.JobFailed(logger, name, election, token, exception);
            ElectionTelemetry.Fail(span, exception);
            (end, errorType) = ((RunOutcome.Failed, ErrorText.Of(exception)), exception.GetType().FullName);
        }

        var result = new JobResult(end.Outcome, term.Clock.GetElapsedTime(startedAt), end.Text)
        {
            ErrorType = errorType,
            TraceId = span is { Recorded: true } ? span.TraceId.ToString() : null,
        };
        span?.SetTag("outcome", result.OutcomeName);
        telemetry.JobEnded(name, result.OutcomeName, result.Duration);
        if (!isRoutine)
            ElectionLog.JobEnded(logger, name, election, token, result.OutcomeName);
        else
            ElectionLog.JobEndedQuietly(logger, name, election, token, result.OutcomeName);
        return result;
    }
}
