using System.Diagnostics;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Migrations;

/// <summary>Why a tenant's database is opened.</summary>
internal enum TenantReason
{
    /// <summary>A run of the migrations has found no record, so something is probably pending.</summary>
    Unrecorded,

    /// <summary>An operator has selected Run again, so the step runs whatever the record says.</summary>
    Repeat,

    /// <summary>The tenant is new, has failed, or is about to be used, so a check may be enough.</summary>
    Verify,

    /// <summary>The tenant is about to be used on a passive node, which waits for another node to migrate it.</summary>
    Observe,
}

/// <summary>Brings one tenant's database up to date: check, acquire, check, run, record and release.</summary>
/// <param name="set">The step's tenants.</param>
/// <param name="tenant">The tenant.</param>
/// <param name="reason">Why the attempt is made.</param>
/// <param name="mark">The source must have returned the key after this mark, or no database is changed.</param>
internal sealed class TenantAttempt(TenantSet set, Tenant tenant, TenantReason reason, long mark)
{
    private static readonly TimeSpan MaxPassiveWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PassivePollInterval = TimeSpan.FromSeconds(1);

    private ElectionContext Node => set.Node;

    private CancellationToken Stopping => set.Stopping;

    /// <summary>Returns true if the tenant is migrated, and throws if it is broken.</summary>
    /// <returns>False if the source no longer returns the key, or an observing node has become active.</returns>
    public async Task<bool> RunAsync()
    {
        using var scope = Node.Logger.BeginScope("Tenant '{Tenant}'", UntrustedText.Line(tenant.Key));
        await using var database = set.Step.Open(tenant.Key);
        var isUpToDate = reason is TenantReason.Verify or TenantReason.Observe &&
            await IsUpToDateAsync(database.Step, Stopping);
        if (isUpToDate && await NeedsNoRunAsync(database))
            return true;

        var isMigrated = reason == TenantReason.Observe
            ? await WaitWhilePassiveAsync(database.Step)
            : await TryMigrateAsync(database);
        // The check has loaded the database's types, perhaps before another node created some.
        if (isMigrated && !isUpToDate)
            await database.ReloadTypesAsync(Stopping);

        return isMigrated;
    }

    private static async Task<bool> IsUpToDateAsync(IMigrationStep step, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        try
        {
            return await step.IsUpToDateAsync(cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The run creates a missing database, and reports any other error without secrets.
            return false;
        }
    }

    /// <summary>A database without pending migrations may still lack its record, and then also its seed data.</summary>
    private async Task<bool> NeedsNoRunAsync(ITenantDatabase database)
    {
        if (tenant.State == TenantState.Recorded || reason == TenantReason.Observe)
            return true;

        try
        {
            return (await set.Records.FindAsync([tenant.Key], Stopping)).Count > 0;
        }
        catch (StoreUnavailableException) when (!database.Step.RunsAtEachStart)
        {
            return true;
        }
    }

    /// <summary>Returns true if another node has migrated the tenant, and false if this node may.</summary>
    private async Task<bool> WaitWhilePassiveAsync(IMigrationStep step)
    {
        var startedAt = Node.Clock.GetTimestamp();
        while (Node.Node.IsPassive)
        {
            if (Node.Clock.GetElapsedTime(startedAt) >= MaxPassiveWait)
            {
                throw new InvalidOperationException(
                    "its database is unavailable or lacks this build's migrations, and an observer or a node on " +
                    "standby does not migrate. Start an active node of this build, and see its log");
            }

            await Task.Delay(PassivePollInterval, Node.Clock, Stopping);
            if (await IsUpToDateAsync(step, Stopping))
                return true;
        }

        return false;
    }

    private async Task<bool> TryMigrateAsync(ITenantDatabase database)
    {
        // The database of a tenant that has just been deleted must not be created again.
        await set.Keys.ListAfterAsync(mark, Stopping);
        if (set.Find(tenant.Key) != tenant)
            return false;

        await set.Leases.RunAsync(tenant.Key, (held, token) => TraceAsync(database, held, token));
        return true;
    }

    private async Task TraceAsync(ITenantDatabase database, Leadership held, CancellationToken cancellationToken)
    {
        // A tenant that is migrated between two runs of the job has no trace to join.
        using var root = Activity.Current is null
            ? Node.Telemetry.StartJob(MigrationJob.JobName, held.Token, tenant.Key)
            : null;
        await ElectionTelemetry.TraceStepAsync("migrate tenant", () =>
        {
            Activity.Current?.SetTag("election.tenant", tenant.Key);
            return MigrateAsync(database, held, cancellationToken);
        });
    }

    private async Task MigrateAsync(ITenantDatabase database, Leadership held, CancellationToken cancellationToken)
    {
        var step = database.Step;
        var stored = await set.Records.ReadAsync(held.Term, cancellationToken);
        // The previous holder of the lease may have just migrated.
        var isRecorded = reason != TenantReason.Repeat && set.Records.IsAmong(stored);
        if (isRecorded && await IsUpToDateAsync(step, cancellationToken))
            return;

        // The record goes first, so that neither a failure nor a crash leaves one for a database that is not ready.
        stored = await set.Records.WriteAsync(held.Term, stored, hasSucceeded: false, cancellationToken);
        if (reason == TenantReason.Repeat)
            await step.AllowRetryAsync(cancellationToken);

        await step.CheckAsync([step], cancellationToken);
        await step.RunAsync(new JobContext(held, Node.Store), cancellationToken);
        // A step that returns after its cancellation may be unfinished.
        cancellationToken.ThrowIfCancellationRequested();
        await set.Records.WriteAsync(held.Term, stored, database.IsCoveredByVersion, cancellationToken);
        // A pass logs its progress instead.
        if (reason == TenantReason.Verify)
            TenantLog.Migrated(Node.Logger, Node.Election, set.Step.Name, UntrustedText.Line(tenant.Key));
    }
}
