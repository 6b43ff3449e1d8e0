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

    /// <summary>By key, completes when this process has released the lease for its last caller.</summary>
    private readonly Dictionary<string, Task> _released = [];

    private ElectionContext Context => node.Context;

    /// <summary>The name is that of a partition, whose leases the stores keep cheap.</summary>
    public string ElectionOf(string key) => PartitionElections.Partition(_prefix, key, isIndex: false);

    /// <summary>Acquires a tenant's lease, calls a function, and releases the lease.</summary>
    /// <param name="key">The tenant's key.</param>
    /// <param name="run">Its token is canceled when the lease is lost, or the node stops.</param>
    public async Task RunAsync(string key, Func<Leadership, CancellationToken, Task> run)
    {
        // Two candidates with one instance ID would take each other for a restart, so the callers take turns.
        var released = new TaskCompletionSource();
        Task? previous;
        lock (_released)
        {
            previous = _released.GetValueOrDefault(key);
            _released[key] = released.Task;
        }

        var lease = new MigrationLease(ElectionOf(key), node, options);
        try
        {
            await (previous ?? Task.CompletedTask);
            var held = await AcquireAsync(lease);
            // The release limits how long a stop waits for a step that ignores its token.
            await lease.RunAsync(code => RunInTermAsync(held, code, run)).WaitAsync(stopping);
        }
        finally
        {
            await lease.ReleaseAsync();
            lock (_released)
            {
                if (_released[key] == released.Task)
                    _released.Remove(key);
            }

            released.SetResult();
        }
    }

    /// <summary>After the node's token was canceled, completes when all leases are released.</summary>
    public Task WaitForReleasesAsync()
    {
        lock (_released)
            return Task.WhenAll([.. _released.Values]);
    }

    private async Task<Leadership> AcquireAsync(MigrationLease lease)
    {
        stopping.ThrowIfCancellationRequested();
        var wake = new WakeSignal(Context.Clock, Context.Times.RetryPeriod);
        using var whenStopping = wake.SetOn(stopping);
        lease.Acquire(wake, stopping);
        while (true)
        {
            await wake.WaitUntilAsync(long.MaxValue);
            stopping.ThrowIfCancellationRequested();
            if (lease.Held is { } held)
                return held;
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
