using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>The tenants of one step in this process. Each has at most one attempt, which its callers share.</summary>
internal sealed class TenantSet
{
    private const int MaxNamed = 10;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, Tenant> _tenants = [];

    /// <param name="step">The step.</param>
    /// <param name="version">Identifies the step and its migrations in the tenants' records.</param>
    /// <param name="node">The context of the main election.</param>
    /// <param name="leases">The tenants' leases, which all steps share.</param>
    /// <param name="stopping">Canceled when the node stops.</param>
    public TenantSet(
        TenantStep step, string version, ElectionContext node, TenantLeases leases, CancellationToken stopping)
    {
        Step = step;
        Node = node;
        Leases = leases;
        Stopping = stopping;
        Keys = new TenantKeys(step, node, OnListed, stopping);
        Records = new TenantRecords(node.Store, leases, version);
    }

    /// <summary>Raised when a tenant that work may be waiting for is migrated, or has left the list.</summary>
    public event Action? Released;

    public TenantStep Step { get; }

    public ElectionContext Node { get; }

    public TenantLeases Leases { get; }

    public TenantKeys Keys { get; }

    public TenantRecords Records { get; }

    public CancellationToken Stopping { get; }

    /// <summary>The tenants of the steps before this one.</summary>
    public IReadOnlyList<TenantSet> Earlier { get; init; } = [];

    /// <summary>The tenants that the source has last returned.</summary>
    public IEnumerable<Tenant> All => _tenants.Select(entry => entry.Value);

    /// <summary>Returns null unless the source has last returned the key.</summary>
    public Tenant? Find(string key) => _tenants.GetValueOrDefault(key);

    /// <summary>Reads the records of the tenants that this process knows nothing about.</summary>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    public async Task ReadRecordsAsync(CancellationToken cancellationToken)
    {
        var unknown = All.Where(tenant => tenant.State == TenantState.Unknown).ToList();
        var outcomes = await Records.ReadAsync(unknown.Select(tenant => tenant.Key), cancellationToken);
        lock (_gate)
        {
            foreach (var (tenant, outcome) in unknown.Zip(outcomes))
            {
                if (tenant.State != TenantState.Unknown || outcome == TenantOutcome.None)
                    continue;

                tenant.Failure = outcome == TenantOutcome.Failed ? TenantFailure.Recorded : null;
                tenant.State = outcome == TenantOutcome.Failed ? TenantState.Failed : TenantState.Recorded;
            }
        }

        Released?.Invoke();
    }

    /// <summary>
    /// Begins an attempt, unless the one in progress will do. The task never fails, and the tenant has the result.
    /// </summary>
    /// <param name="tenant">The tenant.</param>
    /// <param name="reason">Why the attempt is made.</param>
    /// <param name="mark">The source must return the key after this mark, or no database is changed.</param>
    public Task AttemptAsync(Tenant tenant, TenantReason reason, long mark)
    {
        var span = Activity.Current is { Recorded: true } current ? current : null;
        lock (_gate)
        {
            var previous = tenant.Attempt;
            // A pass needs an attempt that may migrate, which the one in progress may not be.
            if (!previous.IsCompleted && reason is TenantReason.Verify or TenantReason.Observe)
                return previous;

            // The attempt outlives its caller, and must not see a request's ambient transaction or tenant.
            return tenant.Attempt = DetachedTask.Start(() => Node.Threads.Start(async () =>
            {
                await previous;
                if (reason == TenantReason.Unrecorded && tenant.IsMigrated)
                    return;

                Activity.Current = span is { IsStopped: false } ? span : null;
                await RunAsync(tenant, new TenantAttempt(this, tenant, reason, mark));
            }));
        }
    }

    /// <summary>Like <see cref="AttemptAsync"/>, but leaves a tenant alone that has only just failed.</summary>
    public Task AttemptUnlessBackingOffAsync(Tenant tenant, TenantReason reason, long mark)
    {
        var isBackingOff = tenant.Attempt.IsCompleted && tenant.Failure?.MayCallerRetry(Node.Clock) == false;
        return isBackingOff ? Task.CompletedTask : Node.Threads.Track(AttemptAsync(tenant, reason, mark));
    }

    /// <summary>Stops trusting a record that the tenant's database has contradicted.</summary>
    public void OnPending(Tenant tenant)
    {
        lock (_gate)
        {
            if (tenant.State is TenantState.Unknown or TenantState.Recorded)
                tenant.State = TenantState.Pending;
        }
    }

    /// <summary>Names the broken tenants and the first one's error, or returns null if there are none.</summary>
    public TenantProblem? FindProblem()
    {
        var broken = All.Select(tenant => (tenant.Key, tenant.Failure)).Where(each => each.Failure is not null)
            .OrderBy(each => each.Key, StringComparer.Ordinal).ToList();
        if (broken.Count == 0)
            return null;

        var names = broken.Take(MaxNamed).Select(each => $"'{UntrustedText.Line(each.Key, maxLength: 40)}'").ToList();
        var more = broken.Count > MaxNamed ? $" and {broken.Count - MaxNamed} more" : null;
        var first = broken[0].Failure!;
        return new(
            broken.Count,
            $"{Step.Name} is not migrated for {broken.Count} of {_tenants.Count} tenants: {string.Join(", ", names)}" +
            $"{more}. The error of {names[0]}: {first.Error}",
            first.Exception);
    }

    private async Task RunAsync(Tenant tenant, TenantAttempt attempt)
    {
        try
        {
            var isMigrated = false;
            // The application's function, which creates the database's client, may block.
            await Node.Threads.StartLongRunning(async () => isMigrated = await attempt.RunAsync());
            if (!isMigrated)
                return;

            lock (_gate)
            {
                tenant.Failure = null;
                tenant.State = TenantState.Verified;
            }

            Released?.Invoke();
        }
        catch (Exception exception)
        {
            if (!Stopping.IsCancellationRequested)
                OnFailed(tenant, exception);
        }
    }

    private void OnFailed(Tenant tenant, Exception exception)
    {
        var previous = tenant.Failure;
        var error = ErrorText.Of(exception);
        lock (_gate)
        {
            tenant.Failure = new(exception, error, (previous?.Count ?? 0) + 1, Node.Clock.GetTimestamp());
            tenant.State = TenantState.Failed;
        }

        // A bad migration fails for every tenant in every retry.
        if (error != previous?.Error)
            TenantLog.Failed(Node.Logger, Node.Election, Step.Name, UntrustedText.Line(tenant.Key), exception);
    }

    /// <summary>A key that returns may have a new database, so nothing is kept of one that has left.</summary>
    private void OnListed(IReadOnlySet<string> keys)
    {
        foreach (var key in keys)
            _tenants.GetOrAdd(key, static key => new Tenant(key));

        var removed = All.Where(tenant => !keys.Contains(tenant.Key)).ToList();
        removed.ForEach(tenant => _tenants.TryRemove(tenant.Key, out _));
        if (removed.Count > 0)
            Released?.Invoke();
    }
}

/// <summary>The broken tenants of one step.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Text">The message for display.</param>
/// <param name="Exception">What the first of them has thrown.</param>
internal sealed record TenantProblem(int Count, string Text, Exception? Exception);
