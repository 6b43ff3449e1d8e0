using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>One job on this node: its runs, one after the other.</summary>
internal sealed class JobRun(
    ILeaderJob job,
    ILedger ledger,
    ElectionTelemetry telemetry,
    TimeProvider clock,
    ElectionThreads threads,
    ILogger logger) : IDisposable
{
    public const string Done = "done";
    public const string Skipped = "skipped";
    public const string Stopped = "stopped";
    public const string Failed = "failed";

    // Work that ignores its tokens may outlive its term: the same job must not run twice in this process.
    private readonly SemaphoreSlim _one = new(1);

    public ILeaderJob Job => job;

    public string Name { get; } = job.Name;

    public JobSettings Settings { get; } = new(job, clock, logger);

    public bool IsRunning => _one.CurrentCount == 0;

    /// <summary>How many runs have begun on this node.</summary>
    public int Begun { get; private set; }

    /// <summary>Called with the number of a run and the state that it has left, once that is written.</summary>
    public event Action<int, JobState>? Left;

    public void Tell(JobState state) => Left?.Invoke(Begun, state);

    public void Dispose() => _one.Dispose();

    /// <summary>Waits until no run is left of an earlier term, and holds others off until it is called back.</summary>
    public async Task<Action> EnterAsync(CancellationToken stopping)
    {
        await _one.WaitAsync(stopping);
        Begun++;
        return () => _one.Release();
    }

    /// <summary>Runs the job once, and answers how that ended.</summary>
    public async Task<JobEnd> RunAsync(Leadership leadership, Func<double, Task> report, CancellationToken stopping)
    {
        var startedAt = clock.GetTimestamp();
        telemetry.JobBegins(Name);
        // All that a service does would belong to one trace, of days.
        using var span = Settings.Schedule.IsWhileLeading ? null : telemetry.StartJob(Name, leadership.Token);
        var limit = Settings.Retry.TimeLimit;
        using var late = limit is { } longest ? new CancellationTokenSource(longest.ForTimer(), clock) : null;
        using var either = late is null ? null : CancellationTokenSource.CreateLinkedTokenSource(stopping, late.Token);
        var told = either?.Token ?? stopping;
        try
        {
            var outcome = JobOutcome.Done;
            await threads.StartApart(async () =>
            {
                // The state of the run may have taken its time to be written, and the thread its time to begin.
                if (stopping.IsCancellationRequested || !leadership.IsTrusted)
                    throw new OperationCanceledException(stopping);
                outcome = await job.RunAsync(new JobContext(leadership, ledger, report), told);
            });
            return outcome.SkippedBecause is { } because ? Ended(Skipped, because) : Ended(Done, null);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested || !leadership.IsTrusted)
        {
            return Ended(Stopped, null);
        }
        catch (Exception exception)
        {
            var trouble = exception is OperationCanceledException && late?.IsCancellationRequested == true
                ? new TimeoutException(FormattableString.Invariant($"it did not end within {limit!.Value.TotalSeconds:0.###} s, its time limit"), exception)
                : exception;
            ElectionLog.JobFailed(logger, Name, leadership.Term.Election, leadership.Token, trouble);
            ElectionTelemetry.Fail(span, trouble);
            return Ended(Failed, trouble.Message);
        }

        JobEnd Ended(string outcome, string? text)
        {
            var took = clock.GetElapsedTime(startedAt);
            span?.SetTag("outcome", outcome);
            telemetry.JobEnded(Name, outcome, took);
            if (Settings.Schedule.Version is not null)
                ElectionLog.JobEnded(logger, Name, leadership.Term.Election, leadership.Token, outcome);
            else
                ElectionLog.JobEndedQuietly(logger, Name, leadership.Term.Election, leadership.Token, outcome);
            return new JobEnd(outcome, took, text);
        }
    }
}

/// <param name="Outcome">One of <see cref="JobRun"/>'s.</param>
/// <param name="Took">How long it took.</param>
/// <param name="Text">Why it was skipped, or its error.</param>
internal readonly record struct JobEnd(string Outcome, TimeSpan Took, string? Text);
