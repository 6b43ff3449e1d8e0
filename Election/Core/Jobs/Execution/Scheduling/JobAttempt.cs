using System.Data.Common;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Jobs;

/// <summary>One call of the application's job: its scope, its token, and what a cancellation means.</summary>
internal sealed class JobAttempt(JobDefinition job, TermContext term, JobRun run, Func<double, Task> report)
{
    /// <summary>The time that a run which finishes on a handover has to react to its token.</summary>
    private static readonly TimeSpan MaxStopTime = TimeSpan.FromSeconds(1);

    private static readonly AsyncLocal<JobAttempt> Current = new();

    private readonly JobRetry _policy = job.Policy;
    private readonly JobSchedule _schedule = job.Schedule;
    private volatile bool _hasEndedTerm;
    private volatile bool _hasTimedOutFirst;

    /// <inheritdoc cref="JobContext.ScheduledTime"/>
    public required DateTimeOffset ScheduledTime { get; init; }

    /// <inheritdoc cref="AttemptState.RepeatedOccurrence"/>
    public DateTimeOffset? RepeatedOccurrence { get; init; }

    /// <inheritdoc cref="PastRun.ReturnedAfterCancellation"/>
    public bool ReturnedAfterCancellation { get; private set; }

    /// <inheritdoc cref="JobResult.ReturnedLate"/>
    public bool ReturnedLate => ReturnedAfterCancellation && _hasTimedOutFirst;

    /// <summary>Whether an operator has canceled the run before it finished.</summary>
    public bool IsCanceled { get; private set; }

    /// <summary>Called when an operator's command cancels the token.</summary>
    public required Action OnCanceled { get; init; }

    /// <summary>The job in whose execution context the caller runs, or null.</summary>
    public static JobDefinition? CallingJob => Current.Value?.Job;

    private JobDefinition Job => job;

    private Leadership Leadership => term.Leadership;

    /// <summary>The job may observe this token of the leadership, which is canceled just before its own.</summary>
    private CancellationToken TermEnds => _policy.FinishOnHandover ? Leadership.Lost : Leadership.Resigning;

    /// <summary>The job may also observe the host's token, which is canceled before the term begins to end.</summary>
    private CancellationToken HostStops => _policy.FinishOnHandover ? default : term.Election.Host.ApplicationStopping;

    private bool IsInterrupted => (term.IsEnding || term.Election.Host.IsStopRequested) && !_hasTimedOutFirst;

    /// <summary>A run that resigns or stops its host causes the cancellation, typically as its last action.</summary>
    private bool MayBeUnfinished => ReturnedAfterCancellation && !_hasEndedTerm;

    /// <summary>Returns null if the run was interrupted, and throws if it failed.</summary>
    public async Task<JobOutcome?> InvokeAsync(JobCancellation cancellation)
    {
        var limit = _policy.TimeLimit ?? Timeout.InfiniteTimeSpan;
        using var timeout = new CancellationTokenSource(limit.ForTimer(), term.Clock);
        using var drain = new CancellationTokenSource(Timeout.InfiniteTimeSpan, term.Election.Clock);
        using var whenDraining =
            _policy.FinishOnHandover ? term.Stopping.UnsafeRegister(_ => drain.CancelAfter(DrainTime), null) : default;
        var token = cancellation.BeginRun(_policy);
        using var whenEnded = new Undo(cancellation.EndRun);
        using var whenDrained = drain.Token.UnsafeRegister(_ => cancellation.CancelRun(), null);
        using var whenTimedOut = timeout.Token.Register(() =>
        {
            _hasTimedOutFirst = !token.IsCancellationRequested;
            cancellation.CancelRun();
        });
        try
        {
            JobOutcome? outcome = null;
            var call = term.Election.Threads.StartLongRunning(async () => outcome = await CallAsync(token));
            await SuperviseAsync(call, cancellation);
            IsCanceled &= outcome is null || ReturnedAfterCancellation;
            if (ReturnedLate && !IsCanceled)
                throw new TimeoutException($"{DescribeTimeout(limit)} It is not retried, because it has returned.");

            return MayBeUnfinished ? null : outcome;
        }
        catch (Exception error) when ((IsCanceled || IsInterrupted) && IsCancellation(error))
        {
            return null;
        }
        catch (Exception canceled) when (timeout.IsCancellationRequested && IsCancellation(canceled))
        {
            throw new TimeoutException(DescribeTimeout(limit), canceled);
        }
    }

    private TimeSpan DrainTime => term.Election.Times.DrainLimit is var limit && limit / 4 < MaxStopTime
        ? limit * 0.75
        : limit - MaxStopTime;

    private static string DescribeTimeout(TimeSpan limit) =>
        FormattableString.Invariant($"The run exceeded its time limit of {limit.TotalSeconds:0.###} s.");

    /// <summary>Many clients wrap a cancellation in their own exception.</summary>
    public static bool IsCancellation(Exception? exception)
    {
        if (exception is null)
            return false;

        if (exception is OperationCanceledException || IsCanceledStatement(exception))
            return true;

        return IsCancellation(exception.InnerException);
    }

    /// <summary>
    /// SQL Server's driver reports most canceled statements as error 0, or as 3980 if the batch had not started. A
    /// broken connection can be error 0 too, but then the driver omits the server's version. The exception's data has
    /// both values, so this package needs no reference to the driver.
    /// </summary>
    private static bool IsCanceledStatement(Exception exception)
    {
        if (exception is not DbException)
            return false;

        var hasServerVersion = exception.Data.Contains("HelpLink.ProdVer");
        return hasServerVersion && exception.Data["HelpLink.EvtID"] is "0" or "3980";
    }

    /// <summary>Passes on an operator's cancel. It never ends before the call, which a retry would overlap.</summary>
    private async Task SuperviseAsync(Task call, JobCancellation cancellation)
    {
        try
        {
            IsCanceled = await WaitForCancelAsync(call);
            if (IsCanceled)
            {
                OnCanceled();
                cancellation.CancelRun();
            }
        }
        finally
        {
            await call;
        }
    }

    /// <summary>Returns false if the call ends first.</summary>
    private async Task<bool> WaitForCancelAsync(Task call)
    {
        while (!call.IsCompleted)
        {
            var changed = term.Context.Commands.Changed;
            if (term.Context.Commands.For(job).Cancel?.Covers(run.Id) == true)
                return true;
            await call.CompletesWithinAsync(Timeout.InfiniteTimeSpan, term.Election.Clock, changed);
        }

        return false;
    }

    private async Task<JobOutcome?> CallAsync(CancellationToken token)
    {
        var kind = _policy.FinishOnHandover ? CodeKind.FinishingRun : CodeKind.Run;
        using var call = term.Code.Enter($"'{job.Name}'", kind, OnStoppingHost);
        // Recording the start and creating the thread may have taken a long time.
        if (_policy.FinishOnHandover ? !term.Leadership.IsTrusted : term.IsEnding)
            return null;
        Current.Value = this;
        term.Leadership.PoolUsage.Track();
        await using var scope = job.Scopes?.CreateAsyncScope();
        PartitionScope.Enter(scope?.ServiceProvider, term.Partition);
        var context = new JobContext(term.Leadership, term.Context.Ledger, report)
        {
            Services = scope?.ServiceProvider,
            Partition = term.Partition,
            Name = job.Name,
            ScheduledTime = ScheduledTime,
            Attempt = run.Attempts,
            State = new AttemptState(token, TermEnds, HostStops)
            {
                Schedule = _schedule,
                Version = run.Version ?? _schedule.Version,
                RepeatedOccurrence = RepeatedOccurrence,
            },
        };
        var outcome = await job.Job.RunAsync(context, token) ??
            throw new InvalidOperationException($"The job returned null instead of a {nameof(JobOutcome)}.");
        OnReturned(context.State);
        return outcome;
    }

    /// <summary>A run that stops its host in a finally block may already have been interrupted.</summary>
    private void OnStoppingHost() => _hasEndedTerm |= Leadership.StopReason is null or LossReason.Stopped;

    private void OnReturned(AttemptState state)
    {
        _hasEndedTerm |= RunningCode.Caller?.HasEndedTerm == true;
        ReturnedAfterCancellation = state.IsCanceled;
    }
}
