using AspireElection.Stores;
using AspireElection.Telemetry;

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
        using var scope = TenantLog.BeginScope(Node.Logger, UntrustedText.Line(tenant.Key));
        await using var database = set.Step.Open(tenant.Key);
        var isUpToDate = reason is TenantReason.Verify or TenantReason.Observe && await IsUpToDateAsync(database);
        tenant.MayHaveStaleTypes |= !isUpToDate;
        var needsNoRun = reason == TenantReason.Observe
            ? isUpToDate || await WaitWhilePassiveAsync(database)
            : isUpToDate && await IsRecordedAsync();
        if (needsNoRun)
            await database.ThrowIfHistoryIsSharedAsync(Stopping);
        else if (reason == TenantReason.Observe || !await TryMigrateAsync(database))
            return false;

        if (tenant.MayHaveStaleTypes)
            await database.ReloadTypesAsync(Stopping);

        tenant.MayHaveStaleTypes = false;
        return true;
    }

    private async Task<bool> IsUpToDateAsync(ITenantDatabase database)
    {
        var finding = await TenantCheck.RunAsync(database, Stopping);
        if (finding == DatabaseFinding.Pending)
            set.OnPending(tenant);

        return finding == DatabaseFinding.UpToDate;
    }

    /// <summary>A database without pending migrations may still lack its record, and then also its seed data.</summary>
    private async Task<bool> IsRecordedAsync()
    {
        if (tenant.State == TenantState.Recorded)
            return true;

        try
        {
            return await set.Records.ReadAsync([tenant.Key], Stopping) is [TenantOutcome.Succeeded];
        }
        catch (StoreUnavailableException)
        {
            // The tenant is served meanwhile, and the next start adds a missing record.
            return true;
        }
    }

    /// <summary>Returns true if another node has migrated the tenant, and false if this node may.</summary>
    private async Task<bool> WaitWhilePassiveAsync(ITenantDatabase database)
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
            if (await IsUpToDateAsync(database))
                return true;
        }

        return false;
    }

    private async Task<bool> TryMigrateAsync(ITenantDatabase database)
    {
        await RequireEarlierStepsAsync();
        // The database of a tenant that has just been deleted must not be created again.
        await set.Keys.ListAfterAsync(mark, Stopping);
        if (set.Find(tenant.Key) != tenant)
            return false;

        var run = new TenantRun(set, tenant.Key, database, reason);
        await set.Leases.RunAsync(tenant.Key, await database.LocateAsync(Stopping), run.RunAsync);
        return true;
    }

    /// <summary>A tenant's steps run in order, whether a pass, a watcher or a caller has begun this attempt.</summary>
    private async Task RequireEarlierStepsAsync()
    {
        foreach (var earlier in set.Earlier)
        {
            if (earlier.Find(tenant.Key) is null)
                await earlier.Keys.ListAfterAsync(tenant.FoundMark, Stopping);

            if (earlier.Find(tenant.Key) is not { IsMigrated: false } same)
                continue;

            await earlier.AttemptUnlessBackingOffAsync(same, TenantReason.Verify, mark);
            Stopping.ThrowIfCancellationRequested();
            if (!same.IsMigrated)
            {
                throw new InvalidOperationException(
                    $"the earlier step {earlier.Step.Name} has not succeeded: {same.Failure?.Error}",
                    same.Failure?.Exception);
            }
        }
    }
}
