using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Jobs;

/// <summary>Executes the runs of one job on this node, one at a time.</summary>
internal sealed class JobRun(
    ILeaderJob job,
    ILedger ledger,
    ElectionTelemetry telemetry,
    TimeProvider clock,
    ElectionThreads threads,
    ILogger logger,
    JobOverride? configuration = null) : IDisposable
{
    public const string Done = "done";
    public const string Skipped = "skipped";
    public const string Stopped = "stopped";
    public const string Failed = "failed";

    // A job that ignores its cancellation tokens may outlive its term, and it must never run twice concurrently in this
    // process.
    private readonly SemaphoreSlim _runLock = new(1);

    public ILeaderJob Job => job;

    public string Name { get; } = job.Name;

    public JobSettings Settings { get; } = new(job, configuration ?? JobOverride.None, clock, logger);

    /// <summary>Creates the scope of each run. Null if the job does not belong to a host.</summary>
    public IServiceScopeFactory? Scopes { get; init; }

    /// <summary>Returns the partition of the current term. Null if the job is not partitioned.</summary>
    public Func<PartitionContext?>? GetPartition { get; init; }

    /// <inheritdoc cref="JobContext.OnServiceStarted"/>
    public Action? OnServiceStarted { get; init; }

    public bool IsService => Settings.Schedule.IsWhileLeading;

    public bool IsRunning => _runLock.CurrentCount == 0;

    /// <summary>The number of runs of the job that have started on this node.</summary>
    public int StartedRuns { get; private set; }

    /// <summary>
    /// Raised with the sequence number of a job's run and the resulting job state, after that state is written to the
    /// ledger.
    /// </summary>
    public event Action<int, JobState>? RunRecorded;

    public void NotifyRunRecorded(JobState state) => RunRecorded?.Invoke(StartedRuns, state);

    public void Dispose() => _runLock.Dispose();

    /// <summary>
    /// Waits until no run of the job from an earlier term is active, and blocks other runs until the returned action is
    /// invoked.
    /// </summary>
    public async Task<Action> EnterAsync(CancellationToken stopping)
    {
        await _runLock.WaitAsync(stopping);
        StartedRuns++;
        return () => _runLock.Release();
    }

    /// <summary>Runs the job once and returns the result.</summary>
    public async Task<JobResult> RunAsync(Leadership leadership, Func<double, Task> report, CancellationToken stopping)
    {
        var startedAt = clock.GetTimestamp();
        var partition = GetPartition?.Invoke();
        telemetry.JobStarted(Name);
        // A hosted service gets no span, because all of its work would end up in one trace that lasts for days.
        using var span = IsService ? null : telemetry.StartJob(Name, leadership.Token, partition?.Key);
        var limit = Settings.Retry.TimeLimit;
        using var timeout = limit is { } timeLimit ? new CancellationTokenSource(timeLimit.ForTimer(), clock) : null;
        using var linked = timeout is null
            ? null
            : CancellationTokenSource.CreateLinkedTokenSource(stopping, timeout.Token);
        var runToken = linked?.Token ?? stopping;
        try
        {
            var outcome = JobOutcome.Done;
            await threads.StartLongRunning(async () =>
            {
                // Check the leadership again, because writing the job's state and starting the thread may have taken a
                // long time.
                if (stopping.IsCancellationRequested || !leadership.IsTrusted)
                    throw new OperationCanceledException(stopping);
                await using var scope = Scopes?.CreateAsyncScope();
                PartitionScope.Enter(scope?.ServiceProvider, partition);
                var context = new JobContext(leadership, ledger, report)
                {
                    Services = scope?.ServiceProvider,
                    Partition = partition,
                    OnServiceStarted = OnServiceStarted,
                };
                outcome = await job.RunAsync(context, runToken);
            });
            return outcome.SkippedBecause is { } reason ? Finish(Skipped, reason) : Finish(Done, null);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested || !leadership.IsTrusted)
        {
            return Finish(Stopped, null);
        }
        catch (Exception exception)
        {
            var error = exception is OperationCanceledException && timeout?.IsCancellationRequested == true
                ? new TimeoutException(
                    FormattableString.Invariant(
                        $"The run exceeded its time limit of {limit!.Value.TotalSeconds:0.###} s."),
                    exception)
                : exception;
            ElectionLog.JobFailed(logger, Name, leadership.Term.Election, leadership.Token, error);
            ElectionTelemetry.Fail(span, error);
            return Finish(Failed, error.Message);
        }

        JobResult Finish(string outcome, string? text)
        {
            var duration = clock.GetElapsedTime(startedAt);
            span?.SetTag("outcome", outcome);
            telemetry.JobEnded(Name, outcome, duration);
            if (Settings.Schedule.Version is not null)
                ElectionLog.JobEnded(logger, Name, leadership.Term.Election, leadership.Token, outcome);
            else
                ElectionLog.JobEndedQuietly(logger, Name, leadership.Term.Election, leadership.Token, outcome);
            return new JobResult(outcome, duration, text);
        }
    }
}

/// <param name="Outcome">One of the outcome constants of <see cref="JobRun"/>.</param>
/// <param name="Duration">The duration of the job's run.</param>
/// <param name="Text">The skip reason or error message.</param>
internal readonly record struct JobResult(string Outcome, TimeSpan Duration, string? Text);
