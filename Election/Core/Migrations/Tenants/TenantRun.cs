using System.Diagnostics;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.Migrations;

/// <summary>The part of an attempt that holds the tenant's lease: it checks again, migrates and records.</summary>
/// <param name="set">The step's tenants.</param>
/// <param name="key">The tenant's key.</param>
/// <param name="database">The tenant's database.</param>
/// <param name="reason">Why the attempt is made.</param>
internal sealed class TenantRun(TenantSet set, string key, ITenantDatabase database, TenantReason reason)
{
    private ElectionContext Node => set.Node;

    private TenantRecords Records => set.Records;

    public async Task RunAsync(Leadership held, CancellationToken cancellationToken)
    {
        // A tenant that is migrated between two runs of the job has no trace to join.
        using var root = Activity.Current is null
            ? Node.Telemetry.StartJob(MigrationJob.JobName, held.Token, key)
            : null;
        await ElectionTelemetry.TraceStepAsync("migrate tenant", () =>
        {
            Activity.Current?.SetTag("election.tenant", key);
            return MigrateAndRecordAsync(held, cancellationToken);
        });
    }

    private async Task MigrateAndRecordAsync(Leadership held, CancellationToken cancellationToken)
    {
        var record = await Records.ReadAsync(held.Term, cancellationToken);
        if (Records.OutcomeIn(record) == TenantOutcome.Succeeded)
        {
            // The previous holder of the lease may have just migrated.
            var finding = await TenantCheck.RunAsync(database, cancellationToken);
            if (finding == DatabaseFinding.UpToDate && reason != TenantReason.Repeat)
                return;

            // The database has been replaced, so no build's record holds any longer, even if this run fails.
            if (finding == DatabaseFinding.Pending)
            {
                await Records.ClearAsync(held.Term, cancellationToken);
                record = [];
            }
        }

        try
        {
            await MigrateAsync(held, cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            if (Records.OutcomeIn(record) == TenantOutcome.None)
                await TryRecordFailureAsync(held.Term, record, cancellationToken);

            throw;
        }

        if (database.IsCoveredByVersion)
            await Records.AddSuccessAsync(held.Term, record, cancellationToken);

        // A pass logs its progress instead.
        if (reason == TenantReason.Verify)
            TenantLog.Migrated(Node.Logger, Node.Election, set.Step.Name, UntrustedText.Line(key));
    }

    private async Task MigrateAsync(Leadership held, CancellationToken cancellationToken)
    {
        var step = database.Step;
        if (reason == TenantReason.Repeat)
            await step.AllowRetryAsync(cancellationToken);

        await step.CheckAsync([step], cancellationToken);
        await step.RunAsync(new JobContext(held, Node.Store), cancellationToken);
        // A step that returns after its cancellation may be unfinished.
        cancellationToken.ThrowIfCancellationRequested();
        await database.ThrowIfHistoryIsSharedAsync(cancellationToken);
    }

    private async Task TryRecordFailureAsync(
        Term term, IReadOnlyList<string> record, CancellationToken cancellationToken)
    {
        try
        {
            if (database.IsCoveredByVersion)
                await Records.AddFailureAsync(term, record, cancellationToken);
        }
        catch (StoreUnavailableException)
        {
            // The migration's error is the one to report. Without the record, a restart waits for one more attempt.
        }
    }
}
