using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>
/// Holds a tenant's lease while that tenant is migrated. Each tenant has one, so a sign-up waits for no other tenant.
/// </summary>
/// <param name="node">The candidate in the main election.</param>
/// <param name="options">The options of that candidate.</param>
/// <param name="stopping">Canceled when the node stops.</param>
internal sealed class TenantLeases(CandidateCore node, ElectionOptions options, CancellationToken stopping)
{
    private readonly string _prefix = PartitionElections.PrefixOf(node.Election, MigrationJob.JobName);

    private readonly KeyedTurns _byDatabase = new();
    private readonly KeyedTurns _byKey = new();

    private ElectionContext Context => node.Context;

    /// <summary>Whether a step that runs in a term migrates a tenant, and not the only database.</summary>
    public static bool IsOfTenant(Term term) => PartitionElections.IsPartitioned(term.Election);

    /// <summary>The name is that of a partition, whose leases the stores keep cheap.</summary>
    public string ElectionOf(string key) => PartitionElections.Partition(_prefix, key, isIndex: false);

    /// <summary>Acquires a tenant's lease, calls a function, and releases the lease.</summary>
    /// <param name="key">The tenant's key.</param>
    /// <param name="address">Identifies its database. The tenants that share one take turns in this process.</param>
    /// <param name="run">Its token is canceled when the lease is lost, or the node stops.</param>
    /// <exception cref="StoreUnavailableException">The store has been unavailable for a lease duration.</exception>
    public Task RunAsync(string key, string address, Func<Leadership, CancellationToken, Task> run) =>
        // Two candidates with one instance ID would take each other for a restart, so a key's steps take turns too.
        _byDatabase.RunAsync(address, () => _byKey.RunAsync(key, () => RunUnderLeaseAsync(key, run)));

    /// <summary>After the node's token was canceled, completes when all leases are released.</summary>
    public Task WaitForReleasesAsync() => _byDatabase.WaitForAllAsync();

    private async Task RunUnderLeaseAsync(string key, Func<Leadership, CancellationToken, Task> run)
    {
        var lease = new MigrationLease(ElectionOf(key), node, options);
        try
        {
            var held = await AcquireAsync(lease);
            // The release limits how long a stop waits for a step that ignores its token.
            await lease.RunAsync(code => RunInTermAsync(held, code, run)).WaitAsync(stopping);
        }
        finally
        {
            await lease.ReleaseAsync();
        }
    }

    private async Task<Leadership> AcquireAsync(MigrationLease lease)
    {
        stopping.ThrowIfCancellationRequested();
        var wake = new WakeSignal(Context.Clock, Context.Times.RetryPeriod);
        using var whenStopping = wake.SetOn(stopping);
        lease.Acquire(wake, stopping);
        while (true)
        {
            await wake.WaitUntilAsync(Context.Clock.After(Context.Times.LeaseDuration));
            stopping.ThrowIfCancellationRequested();
            if (lease.Held is { } held)
                return held;

            // The next attempt may find that it needs no lease, because the database was only unavailable.
            if (lease.StoreError is { } error)
                throw new StoreUnavailableException($"The store is unavailable: {error}");
        }
    }

    private async Task<bool> RunInTermAsync(
        Leadership held, RunningCode code, Func<Leadership, CancellationToken, Task> run)
    {
        using var call = code.Enter("the migration of a tenant", CodeKind.Run);
        using var cancellation = held.Isolate(held.Stopping);
        try
        {
            await Context.Threads.StartLongRunning(() => run(held, cancellation.Token));
            return true;
        }
        catch (OperationCanceledException) when (!held.IsTrusted && !stopping.IsCancellationRequested)
        {
            throw new InvalidOperationException("this node lost the tenant's migration lease");
        }
    }
}
