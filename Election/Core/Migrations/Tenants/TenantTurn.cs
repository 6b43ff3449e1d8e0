using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Shows on every node that the steps before a tenant step have succeeded. The job's success cannot, because it also
/// needs all the other tenants.
/// </summary>
/// <param name="migrator">The migrations of this process.</param>
/// <param name="position">How many steps must have succeeded.</param>
/// <param name="node">The context of the main election.</param>
/// <param name="stopping">Canceled when the node stops.</param>
internal sealed class TenantTurn(Migrator migrator, int position, ElectionContext node, CancellationToken stopping)
{
    /// <summary>The entry of the migration election's ledger that lists the turns that have begun.</summary>
    public const string Key = MigrationRecord.Key + "/tenant-turns";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private volatile bool _hasBegun;
    private Task? _polling;

    private string Id => $"{migrator.Version}:{position}";

    private bool HasBegun => _hasBegun || !migrator.IsPending;

    /// <summary>Records that the turn has begun, and returns whether this build has succeeded before.</summary>
    public async Task<bool> BeginAsync(JobContext context, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("tenants");
        var record = await migrator.ReadAsync(cancellationToken);
        if (!record.TenantTurns.Contains(Id))
        {
            var turns = JobRecord.ToJson(JobRecord.Recent([.. record.TenantTurns, Id]));
            await context.Ledger.WriteAsync(context.Term, Key, turns, cancellationToken);
        }

        _hasBegun = true;
        return record.Job.Versions.Contains(migrator.Version);
    }

    /// <summary>Waits for the turn, and starts the migrations if nothing else has.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (HasBegun)
            return;

        migrator.Verify();
        lock (_gate)
            _polling ??= DetachedTask.Start(() => node.Threads.Start(PollAsync));

        await node.Threads.Track(_polling).WaitAsync(cancellationToken);
    }

    private async Task PollAsync()
    {
        while (!HasBegun)
        {
            await migrator.Migrated.CompletesWithinAsync(PollInterval, node.Clock, stopping);
            stopping.ThrowIfCancellationRequested();
            try
            {
                if (!HasBegun && (await migrator.ReadAsync(stopping)).TenantTurns.Contains(Id))
                    _hasBegun = true;
            }
            catch (Exception) when (!stopping.IsCancellationRequested)
            {
                // The migrator reports the outage.
            }
        }
    }
}
