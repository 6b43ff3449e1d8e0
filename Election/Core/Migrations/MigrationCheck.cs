using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Finds out without the migration lease whether anything is pending. If the store or the database is unavailable, the
/// other one decides whether the host may start.
/// </summary>
internal sealed class MigrationCheck(MigrationContext context)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long the store may take before the database is checked instead, and between such checks.</summary>
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Allows for a database that is resuming, because it may have been replaced.</summary>
    private static readonly TimeSpan DatabaseTimeout = TimeSpan.FromSeconds(10);

    private enum Finding
    {
        UpToDate,
        Pending,
        Unavailable,
    }

    private MigrationJob Job => context.Job;

    private TimeProvider Clock => context.Node.Context.Clock;

    /// <summary>
    /// Releases the host if the database shows that nothing is pending. The host then needs neither the store nor a
    /// lease, whereas jobs and caches still wait for the record of a success.
    /// </summary>
    /// <param name="login">A login that is in progress, whose connection the check can use.</param>
    /// <param name="stopping">Canceled when the node stops.</param>
    public async Task ReleaseHostIfUpToDateAsync(Task login, CancellationToken stopping)
    {
        try
        {
            await login;
            if (!await Job.IsUpToDateAsync(stopping))
                return;
        }
        catch (Exception)
        {
            // The host waits for the migrator, which distinguishes an outage from an error, and reports both.
            return;
        }

        await context.Types.ReloadAsync();
        context.Progress.ReleaseHost();
    }

    /// <summary>Returns true if the database shows that nothing is pending while the store does not respond.</summary>
    /// <param name="reading">The read of the record, which retries until the store responds.</param>
    /// <param name="stopping">Canceled when the node stops.</param>
    public async Task<bool> IsDoneWithoutStoreAsync(Task reading, CancellationToken stopping)
    {
        if (Job.RunsAtEachStart)
            return false;

        while (!await reading.CompletesWithinAsync(StoreTimeout, Clock, stopping))
        {
            stopping.ThrowIfCancellationRequested();
            var check = FindAsync(() => Job.IsUpToDateAsync(stopping), stopping);
            await Task.WhenAny(check, reading);
            if (!reading.IsCompleted && await check == Finding.UpToDate)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Returns true if no migration is pending, so that the node neither acquires the migration lease nor waits for
    /// another build's migration. After a failed or interrupted run it returns false, so that a rollback clears that
    /// state.
    /// </summary>
    public async Task<bool> NeedsNoRunAsync(MigrationRecord record, WaitLog log, CancellationToken stopping)
    {
        var hasSucceeded = context.Progress.Migrated.IsCompleted || record.Job.Versions.Contains(Job.Version);
        if (!hasSucceeded || Job.RunsAtEachStart)
            return false;

        var outageAt = Clock.After(DatabaseTimeout);
        var check = FindAsync(() => Job.IsUpToDateAsync(stopping), stopping);
        while (!await check.CompletesWithinAsync(ReportInterval, Clock, stopping))
        {
            stopping.ThrowIfCancellationRequested();
            // Work that needs only an earlier success must not depend on the database.
            await context.Reader.AdvanceAsync(record);
            log.Report("the database has not responded yet");
            var mayBeOutage = Clock.GetTimestamp() >= outageAt && !context.Progress.HostReleased.IsCompleted;
            if (mayBeOutage && await IsStalledWithoutRunAsync(check, stopping))
                context.Progress.ReleaseHost();
        }

        var finding = await check;
        if (finding == Finding.Unavailable)
            context.Progress.ReleaseHost();

        var hasNothingToClear = record.Job.State?.Status is LeaderJobStatus.Done or LeaderJobStatus.Running;
        return finding == Finding.UpToDate && hasNothingToClear;
    }

    /// <inheritdoc cref="MigrationJob.IsUpToDateForPassiveNodeAsync"/>
    public async Task<bool> IsDoneForPassiveNodeAsync(MigrationRecord record, CancellationToken stopping) =>
        await FindAsync(() => Job.IsUpToDateForPassiveNodeAsync(record, stopping), stopping) == Finding.UpToDate;

    private static async Task<Finding> FindAsync(Func<Task<bool>> isUpToDate, CancellationToken stopping)
    {
        try
        {
            return await isUpToDate() ? Finding.UpToDate : Finding.Pending;
        }
        catch (Exception exception) when (!stopping.IsCancellationRequested)
        {
            // A migration run will hit the same error and record it.
            return DatabaseOutage.IsCauseOf(exception) ? Finding.Unavailable : Finding.Pending;
        }
    }

    /// <summary>A run can block the check with its locks, and may have begun since the record was read.</summary>
    private async Task<bool> IsStalledWithoutRunAsync(Task check, CancellationToken stopping)
    {
        var reading = context.Reader.PeekAsync(log: null, stopping);
        await Task.WhenAny(check, reading);
        return !check.IsCompleted && (await reading).Job.State?.Status != LeaderJobStatus.Running;
    }
}
