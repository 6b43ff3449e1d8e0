using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>Calls the steps of one run in order, and decides when they are canceled.</summary>
/// <param name="job">This build's migrations.</param>
/// <param name="request">The request to run the migrations again, or null.</param>
/// <param name="types">Reloads the database's types between the steps.</param>
/// <param name="node">The context of the main election.</param>
internal sealed class StepSequence(MigrationJob job, RepeatRequest? request, TypeReloader types, ElectionContext node)
    : IAsyncDisposable
{
    /// <summary>The end of a shutdown, in which a step reacts to its token and the lease is released.</summary>
    private static readonly TimeSpan MaxStopTime = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _cancellation = new();
    private Task _canceled = Task.CompletedTask;
    private volatile bool _mayFinishStep;
    private volatile bool _hasStoppedHost;

    public bool HasStoppedHost => _hasStoppedHost;

    private TimeSpan TimeToFinish => node.Host.ShutdownLimit / 4 < MaxStopTime
        ? node.Host.ShutdownLimit * 0.75
        : node.Host.ShutdownLimit - MaxStopTime;

    /// <summary>Returns null if the run was interrupted, and throws if it failed.</summary>
    public async Task<JobOutcome?> RunAsync(TermContext term, MigrationRecord record, Func<double, Task> report)
    {
        _canceled = _cancellation.AfterCallbacksAsync();
        using var limit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, node.Clock);
        using var whenLimitReached = node.Threads.Forward(_cancellation, limit.Token);
        using var whenLost = node.Threads.Forward(_cancellation, term.Leadership.Ended);
        using var whenStopping = term.Stopping.UnsafeRegister(_ => OnStopping(limit), null);
        try
        {
            await node.Threads.StartLongRunning(() => RunStepsAsync(term, record, report));
            return JobOutcome.Done;
        }
        catch (Exception error) when (term.IsEnding && JobAttempt.IsCancellation(error))
        {
            return null;
        }
    }

    /// <summary>What a step has left behind must be canceled before the lease is released.</summary>
    public async ValueTask DisposeAsync()
    {
        node.Threads.Cancel(_cancellation);
        await _canceled;
    }

    private void OnStopping(CancellationTokenSource limit)
    {
        if (_mayFinishStep)
            limit.CancelAfter(TimeToFinish.ForTimer());
        else
            node.Threads.Cancel(_cancellation);
    }

    private async Task RunStepsAsync(TermContext term, MigrationRecord record, Func<double, Task> report)
    {
        // A step that stops its host in a finally block may already have been interrupted.
        using var call = term.Code.Enter(
            $"'{job.Name}'", CodeKind.Run, () => _hasStoppedHost |= !_cancellation.IsCancellationRequested);
        ThrowIfEnding(term);
        term.Leadership.PoolUsage.Track();
        var token = _cancellation.Token;
        var versions = new VersionedRun(job, term, record.OwnSteps, token);
        await versions.DecideAsync();
        foreach (var step in job.Steps)
            await step.CheckAsync(job.Steps, token);

        await versions.BeginAsync();
        var resumesEarlierRun = record.Job.State?.Status is not (null or LeaderJobStatus.Done);
        // An earlier run may have executed its steps and ended before it notified the caches.
        var mayHaveChangedData = resumesEarlierRun || request is not null || !record.Job.Versions.Contains(job.Version);
        foreach (var (index, step) in job.Steps.Index())
        {
            // A step, such as one that seeds data, may use the types that were created before it.
            if (index > 0 || resumesEarlierRun)
                await types.ReloadAsync();

            if (await versions.HasSucceededAsync(step))
            {
                await versions.OnSkippedAsync(step);
                continue;
            }

            await versions.RecordOwedAsync();
            try
            {
                await RunStepAsync(step, versions, term, progress => report((index + progress) / job.Steps.Count));
            }
            catch (Exception)
            {
                await versions.RecordOwedAsync();
                throw;
            }

            mayHaveChangedData = true;
            // Each success is recorded immediately, so that it is not repeated if a later step fails.
            await versions.OnSucceededAsync(step);
        }

        await versions.RecordRemainingAsync();
        // This precedes the record of the success, so that a crash cannot separate the two.
        if (mayHaveChangedData)
            await job.NotifyCachesAsync();
    }

    /// <summary>Throws unless the step has finished. One that returns after its cancellation may not have.</summary>
    private async Task RunStepAsync(
        IMigrationStep step, VersionedRun versions, TermContext term, Func<double, Task> report)
    {
        var token = _cancellation.Token;
        // A step with a version must not be repeated, so a planned stop lets it finish.
        _mayFinishStep = step.VersionedName is not null;
        ThrowIfEnding(term);
        if (request is not null)
            await request.AllowRetryAsync(step, token);

        var context = new JobContext(term.Leadership, term.Context.Ledger, report);
        await ElectionTelemetry.TraceStepAsync($"migrate {step.Name}", () => step.RunAsync(context, token));
        var mayBeUnfinished = token.IsCancellationRequested && !_hasStoppedHost;
        if (mayBeUnfinished && step.VersionedName is not null && !term.Leadership.IsTrusted)
            await versions.OnDoubtAsync(step);

        if (mayBeUnfinished)
            throw new OperationCanceledException(token);
    }

    private void ThrowIfEnding(TermContext term)
    {
        if (term.IsEnding)
            throw new OperationCanceledException(_cancellation.Token);
    }
}
