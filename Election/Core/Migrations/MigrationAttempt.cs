using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// One attempt to migrate: acquires the migration lease, runs the steps, records the result and releases the lease.
/// </summary>
internal sealed class MigrationAttempt(MigrationContext context, MigrationNeed need, WaitLog log)
{
    private const string NoServicesYet =
        "No hosted service starts before the migrations have ended, so a step that waits for one or for the host " +
        "never ends. Move such a step to a Once job, or set " + nameof(ElectionOptions.WaitForMigrations) + " to false";

    private static readonly AttemptOutcome.Failed Interrupted = new("the migration lease was lost", IsOutage: true);

    private readonly TaskCompletionSource<AttemptOutcome> _outcome =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool _isClaimed;
    private volatile bool _isMigrating;

    public async Task<AttemptOutcome> RunAsync(MigrationElection election, CancellationToken stopping)
    {
        stopping.ThrowIfCancellationRequested();
        var candidate = election.CreateCandidate();
        candidate.Loop.AddWork(leadership => MigrateAsync(leadership, candidate.Context.Code));
        candidate.Lifetime.TryStart();
        try
        {
            return await WaitForOutcomeAsync(candidate, stopping);
        }
        finally
        {
            await candidate.Lifetime.StopAsync();
        }
    }

    private async Task<AttemptOutcome> WaitForOutcomeAsync(CandidateCore candidate, CancellationToken stopping)
    {
        // The loop below logs, so a shutdown must not depend on it to cancel the steps.
        using var whenStopping = stopping.UnsafeRegister(_ => candidate.Lifetime.StopAsync(), null);
        var polls = context.CreatePollBackoff();
        while (!await _outcome.Task.CompletesWithinAsync(polls.Next(), candidate.Context.Clock, stopping))
        {
            stopping.ThrowIfCancellationRequested();
            if (_isMigrating)
                log.Report("this node is migrating", context.Node.Context.Host.IsPending ? NoServicesYet : null);

            if (Volatile.Read(ref _isClaimed))
                continue;

            if (!context.MayMigrate && TryClaim())
                return new AttemptOutcome.Withdrawn();

            var record = await context.Reader.ReadAsync(log, stopping);
            if (FindOutcomeWithoutRun(record) is { } outcome && TryClaim())
                return outcome;

            if (!candidate.IsLeader)
                log.Report(DescribeWait(candidate.Leader));
        }

        return await _outcome.Task;
    }

    private static string DescribeWait(Leader? holder) =>
        holder is null ? "this node is acquiring the migration lease" : $"{holder.NodeId} holds the migration lease";

    /// <summary>
    /// Either the polling loop or the first term decides the outcome. A lease that is granted later starts no step, so
    /// after a lost lease the next attempt waits for its backoff.
    /// </summary>
    private bool TryClaim() => !Interlocked.Exchange(ref _isClaimed, true);

    private AttemptOutcome? FindOutcomeWithoutRun(MigrationRecord record)
    {
        if (need.FindSharedState(record, context.Progress) is { } shared)
            return new AttemptOutcome.Succeeded(shared);

        return context.MayMigrate ? null : new AttemptOutcome.Withdrawn();
    }

    private async Task MigrateAsync(Leadership leadership, RunningCode code)
    {
        if (!TryClaim())
            return;

        try
        {
            var record = await context.Reader.ReadAsync(null, leadership.Stopping, holdsLease: true);
            if (FindOutcomeWithoutRun(record) is { } outcome)
                _outcome.SetResult(outcome);
            else
                await RunStepsAsync(new TermContext(context.Work, leadership) { Code = code }, record);
        }
        finally
        {
            _outcome.TrySetResult(Interrupted);
        }
    }

    private async Task RunStepsAsync(TermContext term, MigrationRecord record)
    {
        context.Job.NextRun = new(record, need.Request, context.Types);
        var journal = new JobJournal(context.Slot.Definition, term, record.Job);
        var job = new ScheduledJob(context.Slot, term, journal, position: 0, existed: null);
        _isMigrating = true;
        var end = await job.RunAsync(RunReason.Schedule);
        if (end?.Outcome == RunOutcome.Done)
            _outcome.SetResult(new AttemptOutcome.Succeeded(MigrationState.Verified));
        else if (end is { Text: { } error, Exception: var exception })
            _outcome.SetResult(new AttemptOutcome.Failed(error, DatabaseOutage.IsShownBy(exception)));
        else
            _outcome.SetResult(Interrupted);

        // What a step has left behind must be canceled before the lease is released.
        await job.TokenCanceled;
    }
}
