using System.Diagnostics;
using AspireElection.Telemetry;

namespace AspireElection.Jobs;

/// <summary>One job or service during one term. It alone changes its state, which other threads read.</summary>
internal abstract class ActiveWork(WorkSlot slot, TermContext term)
{
    private bool _isHeld;

    public WorkSlot Slot => slot;

    public string Name => slot.Definition.Name;

    /// <summary>Whether a job has a run in progress, or a service has completed its start and has not ended.</summary>
    public abstract bool IsRunning { get; }

    /// <summary>Whether a job's plan is recorded, or a service has started, failed or is suspended.</summary>
    public abstract bool HasBegun { get; }

    public abstract Outcomes Outcomes { get; }

    /// <summary>Whether the work may be what keeps crashing its nodes.</summary>
    public bool IsSuspect { get; private set; }

    /// <summary>Why the work is not running as it should, or null.</summary>
    public string? Error { get; protected set; }

    public TermContext Term => term;

    /// <summary>Whether the last run failed in an earlier term, which says nothing about this node.</summary>
    public bool HasFailedEarlier { get; protected set; }

    protected string? Key => term.Partition?.Key;

    /// <summary>Whether an operator has canceled the current run, which then has no other outcome.</summary>
    protected virtual bool IsCanceled => false;

    /// <summary>Called before a result is reported, which a telemetry listener can interrupt by throwing.</summary>
    protected virtual void OnResult(JobResult result)
    {
    }

    protected WorkLogScope CreateLogScope() => new(term.Context.Main.Election, Name, Key);

    protected void ReportEnd(
        string outcome, JobResult result = default, long request = 0, DateTimeOffset? scheduledTime = null) =>
        term.Context.OnRunEnded?.Invoke(new(Name, Key, outcome, result, request, scheduledTime));

    /// <summary>Reports the crashes that a plan has counted, and the wait that they cause.</summary>
    protected void ReportCrashes(BackoffState backoff, DueTime? heldUntil, Moment now)
    {
        var (crashes, delay) = (backoff.Crashes, heldUntil is { } due ? now.Until(due) : default);
        if (delay > TimeSpan.Zero && !_isHeld)
        {
            Error = FormattableString.Invariant($"it waits, because {crashes} nodes in a row failed while running it");
            JobLog.Held(term.Logger, term.Context.Main.Election, Name, crashes, delay.TotalSeconds);
        }

        (_isHeld, IsSuspect) = (delay > TimeSpan.Zero, backoff.ExcessCrashes > 0);
    }

    /// <summary>Executes an attempt of a job, with its span and its logging scope.</summary>
    protected async Task<JobResult> ExecuteAttemptAsync(
        DateTimeOffset scheduledTime, int attempt, Func<Task<JobOutcome?>> run, bool isRoutine)
    {
        using var span = term.Context.Main.Telemetry.StartJob(Name, term.Leadership.Token, Key);
        span?.SetTag("election.job.scheduled_time", WorkLogScope.Format(scheduledTime));
        span?.SetTag("election.job.attempt", attempt);
        return await ExecuteAsync(span, CreateLogScope().WithRun(scheduledTime, attempt), run, isRoutine);
    }

    /// <summary>Runs the application's code, and reports the result to the log and the telemetry.</summary>
    /// <param name="span">The span of the run, or null.</param>
    /// <param name="logScope">The logging scope of the run.</param>
    /// <param name="run">Returns the outcome, or null if the work was stopped.</param>
    /// <param name="isRoutine">Whether the run is one of so many that only a failure is worth a log line.</param>
    protected async Task<JobResult> ExecuteAsync(
        Activity? span, WorkLogScope logScope, Func<Task<JobOutcome?>> run, bool isRoutine = true)
    {
        var (telemetry, (election, _, token)) = (term.Context.Main.Telemetry, term.Leadership.Term);
        using var scope = term.Logger.BeginScope(logScope);
        var startedAt = term.Clock.GetTimestamp();
        telemetry.JobStarted(Name);
        JobResult result;
        try
        {
            result = await run() switch
            {
                null => new(RunOutcome.Stopped, default),
                { SkippedBecause: { } reason } => new(RunOutcome.Skipped, default, reason),
                _ => new(RunOutcome.Done, default),
            };
        }
        catch (Exception error)
        {
            ElectionLog.JobFailed(term.Logger, Name, election, token, logScope.ScheduledTime ?? "none", error);
            ElectionTelemetry.Fail(span, error);
            result = JobResult.Of(error);
        }

        result = IsCanceled ? new(RunOutcome.Canceled, default) : result;
        var duration = term.Clock.GetElapsedTime(startedAt);
        result = result with { Duration = duration };
        OnResult(result);
        span?.SetTag("outcome", result.OutcomeName);
        telemetry.JobEnded(Name, result.OutcomeName, duration);
        if (isRoutine)
            ElectionLog.JobEndedQuietly(term.Logger, Name, election, token, result.OutcomeName);
        else
            ElectionLog.JobEnded(term.Logger, Name, election, token, result.OutcomeName);
        return result with { TraceId = span is { Recorded: true } ? $"{span.TraceId}" : null };
    }
}
