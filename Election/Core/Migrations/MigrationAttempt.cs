using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// One attempt to migrate: acquires the migration lease, runs the steps, records the result and releases the lease.
/// </summary>
/// <param name="migrator">The migrator that owns the <c>migrations</c> job.</param>
/// <param name="isShared">
/// Whether a migration record shows a run by another node that makes this attempt unnecessary.
/// </param>
/// <param name="repeatsAll">Whether versioned migration steps that have succeeded run again.</param>
/// <param name="log">Logs why the migration attempt is waiting.</param>
internal sealed class MigrationAttempt(
    Migrator migrator, Func<MigrationRecord, bool> isShared, bool repeatsAll, WaitLog log)
{
    /// <summary>The result of an attempt that ended before it ran a step, because the node entered standby.</summary>
    public const string Withdrawn = "this node entered standby";

    private readonly TaskCompletionSource<string?> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _hasLease;
    private volatile bool _isMigrating;

    /// <returns>Null if the migrations have succeeded, otherwise the error.</returns>
    public async Task<string?> RunAsync(MigrationElection election, CancellationToken stopping)
    {
        await using var candidate = election.CreateCandidate();
        candidate.AddWork(MigrateAsync);
        await candidate.StartAsync(stopping);
        // The loop below logs, so a shutdown must not depend on it to cancel the steps.
        using var whenStopping = stopping.UnsafeRegister(_ => candidate.StopAsync(CancellationToken.None), null);
        var polls = migrator.CreatePollBackoff();
        while (!await _result.Task.CompletesWithinAsync(polls.Next(), candidate.Context.Clock, stopping))
        {
            stopping.ThrowIfCancellationRequested();
            if (Volatile.Read(ref _hasLease) == 1)
            {
                if (_isMigrating)
                    log.Report("this node is migrating");
                continue;
            }

            // Claim the attempt, so that a lease that is granted now starts no step.
            if (!migrator.MayMigrate && Interlocked.Exchange(ref _hasLease, 1) == 0)
                return Withdrawn;
            if (isShared(await migrator.Reader.ReadAsync(log, stopping)))
                return null;
            if (!candidate.IsLeader)
                log.Report(
                    candidate.Leader is { } holder
                        ? $"{holder.NodeId} holds the migration lease"
                        : "this node is acquiring the migration lease");
        }

        return await _result.Task;
    }

    private async Task MigrateAsync(Leadership leadership)
    {
        // The candidate campaigns again if it loses the migration lease, but a new migration attempt must wait for the
        // backoff.
        if (Interlocked.Exchange(ref _hasLease, 1) == 1)
            return;
        const string Interrupted = "the migration lease was lost";
        try
        {
            var record = await migrator.Reader.ReadAsync(null, leadership.Stopping, holdsLease: true);
            if (isShared(record) || !migrator.MayMigrate)
            {
                _result.SetResult(isShared(record) ? null : Withdrawn);
                return;
            }

            var job = migrator.CreateJob(leadership, record, repeatsAll);
            _isMigrating = true;
            var end = await job.RunAsync(RunReason.Schedule);
            _result.SetResult(end?.Outcome == RunOutcome.Done ? null : end?.Text ?? Interrupted);
            // What a step has left behind must be canceled before the lease is released.
            await job.TokenCanceled;
        }
        finally
        {
            _result.TrySetResult(Interrupted);
        }
    }
}
