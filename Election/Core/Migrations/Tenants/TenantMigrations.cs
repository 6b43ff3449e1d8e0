using System.Diagnostics.CodeAnalysis;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Migrations;

/// <summary>The tenant steps of one process, as requests, partitions and the health check see them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and late callers read its token.")]
internal sealed class TenantMigrations : ITenantSchemas
{
    private readonly ElectionContext _node;
    private readonly Migrator _migrator;
    private readonly TenantLeases _leases;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Entry> _steps = [];
    private bool _awaitsList;
    private bool _awaitsTenant;

    private TenantMigrations(CandidateCore node, ElectionOptions options, Migrator migrator)
    {
        _node = node.Context;
        _migrator = migrator;
        _leases = new TenantLeases(node, options, _stopping.Token);
        // Of consecutive tenant steps, each tenant waits only for its own earlier ones.
        var position = 0;
        foreach (var (index, each) in migrator.Steps.Index())
        {
            if (each is TenantStep step)
                Add(step, position);
            else
                position = index + 1;
        }
    }

    /// <summary>Names the broken tenants or a failing source, or is null. A passive node does not retry them.</summary>
    public string? Failure => _node.Node.IsPassive
        ? null
        : _steps.Select(step => step.Set.FindProblem()?.Text ?? step.Watcher.SourceError)
            .FirstOrDefault(text => text is not null);

    /// <summary>Returns null if no step is for tenants.</summary>
    /// <exception cref="InvalidOperationException">The store cannot keep a lease for each tenant.</exception>
    public static TenantMigrations? Create(CandidateCore node, ElectionOptions options, Migrator migrator)
    {
        if (!migrator.Steps.Any(step => step is TenantStep))
            return null;

        if (StoreCapabilities.Of(node.Context.Store).MaxPartitions == 0)
        {
            throw new InvalidOperationException(
                $"Election '{node.Election}': the {node.Context.Store.Kind} store does not keep a lease for each " +
                "tenant. Add the tenants' migrations to an election on Redis, PostgreSQL, a SQL database or files.");
        }

        return new(node, options, migrator);
    }

    /// <inheritdoc cref="ILeaderElection.EnsureMigratedAsync"/>
    public Task EnsureAsync(string key, CancellationToken cancellationToken) =>
        IsEnsured(key) ? Task.CompletedTask : EnsureEachAsync(key, cancellationToken);

    public Func<bool> Watch(string key)
    {
        var mark = TenantKeys.CreateMark();
        return () => HoldsBack(key, mark);
    }

    public Exception? FindError(string key) => _steps
        .Select(step => step.Set.Find(key)?.Failure is { } failure ? CreateError(step.Set, key, failure) : null)
        .FirstOrDefault(error => error is not null);

    public void Start()
    {
        foreach (var step in _steps)
            _ = DetachedTask.Start(() => _node.Threads.Start(() => step.Watcher.RunAsync(_migrator.Migrated)));
    }

    /// <summary>Cancels the tenants' migrations, and releases their leases.</summary>
    public async Task StopAsync()
    {
        await _node.Threads.CancelAsync(_stopping);
        await _leases.WaitForReleasesAsync();
    }

    private void Add(TenantStep step, int position)
    {
        // Two steps may apply the same migrations to different databases of a tenant.
        var twins = _steps.Count(other => other.Set.Step.Version == step.Version);
        var set = new TenantSet(step, $"{step.Version}:{twins}", _node, _leases, _stopping.Token)
        {
            Earlier = _steps.ConvertAll(other => other.Set),
        };
        var turn = new TenantTurn(_migrator, position, _node, _stopping.Token);
        set.Released += () => WakeSchedulersIf(ref _awaitsTenant);
        set.Keys.Listed += () => WakeSchedulersIf(ref _awaitsList);
        step.Pass = new TenantPass(set, turn);
        _steps.Add(new(set, turn, new TenantWatcher(set)));
    }

    /// <summary>Whether a partition must wait for its key's schema.</summary>
    /// <param name="key">The partition's key.</param>
    /// <param name="mark">A mark from after the partition's source has returned the key.</param>
    private bool HoldsBack(string key, long mark)
    {
        foreach (var (set, _, watcher) in _steps)
        {
            if (!Awaits(set))
                continue;

            // The flags precede the second check, so that no change is missed between the two.
            Interlocked.Exchange(ref _awaitsTenant, true);
            if (set.Find(key) is null)
            {
                Interlocked.Exchange(ref _awaitsList, true);
                watcher.Demand(mark);
            }

            if (Awaits(set))
                return true;
        }

        return false;

        bool Awaits(TenantSet set)
        {
            var isListCurrent = set.Keys.ListedMark > mark;
            return set.Find(key) is { } tenant ? !tenant.IsMigrated : !isListCurrent;
        }
    }

    private void WakeSchedulersIf(ref bool isAwaited)
    {
        if (Interlocked.Exchange(ref isAwaited, false))
            _migrator.Work.Commands.WakeSchedulers();
    }

    /// <summary>A key that only the watcher has verified may still be missing from another step's list.</summary>
    private bool IsEnsured(string key)
    {
        var isEnsured = false;
        foreach (var step in _steps)
        {
            if (step.Set.Find(key) is not { } tenant)
                continue;

            if (tenant.State != TenantState.Verified)
                return false;

            isEnsured |= tenant.IsEnsured;
        }

        return isEnsured;
    }

    private bool IsRecorded(string key)
    {
        var tenants = _steps.Select(step => step.Set.Find(key)).OfType<Tenant>().ToList();
        return tenants.Count > 0 && tenants.TrueForAll(tenant => tenant.IsMigrated);
    }

    private async Task EnsureEachAsync(string key, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var mark = TenantKeys.CreateMark();
        List<Tenant> ensured = [];
        try
        {
            foreach (var step in _steps)
            {
                if (await EnsureInStepAsync(step, key, mark, cancellationToken) is { } tenant)
                    ensured.Add(tenant);
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested && IsRecorded(key))
        {
            // The node stops before the server has finished its requests, for which the records have to suffice.
            return;
        }

        if (ensured.Count == 0)
        {
            throw new KeyNotFoundException(
                $"Election '{_node.Election}': the source of the tenants does not return the key " +
                $"'{UntrustedText.Line(key, maxLength: 100)}'. At sign-up, commit the tenant before this call.");
        }

        ensured.ForEach(tenant => tenant.IsEnsured = true);
    }

    /// <summary>Returns null if the step's source does not return the key.</summary>
    private async Task<Tenant?> EnsureInStepAsync(
        Entry step, string key, long mark, CancellationToken cancellationToken)
    {
        var set = step.Set;
        var isCalledByStep = RunningCode.Caller?.Context is { Node.Purpose: CandidatePurpose.Migrations } lease &&
            lease.Host == _node.Host;
        while (true)
        {
            // A step would wait for itself, and a passive node for a build that may never run.
            var reason = _node.Node.IsPassive ? TenantReason.Observe : TenantReason.Verify;
            if (reason == TenantReason.Verify && !isCalledByStep)
                await step.Turn.WaitAsync(cancellationToken);

            if (set.Find(key) is null)
                await set.Keys.ListAfterAsync(mark, cancellationToken);

            var tenant = set.Find(key);
            if (tenant is null or { State: TenantState.Verified })
                return tenant;

            await set.AttemptUnlessBackingOffAsync(tenant, reason, mark).WaitAsync(cancellationToken);
            _stopping.Token.ThrowIfCancellationRequested();
            // An attempt has no result only if the key has left the list, or the node has left standby.
            if (tenant.Failure is { } failure && set.Find(key) == tenant)
                throw CreateError(set, key, failure);
        }
    }

    private InvalidOperationException CreateError(TenantSet set, string key, TenantFailure failure) => new(
        $"Election '{_node.Election}': {set.Step.Name} is not migrated for tenant " +
        $"'{UntrustedText.Line(key, maxLength: 100)}': {failure.Error}",
        failure.Exception);

    private sealed record Entry(TenantSet Set, TenantTurn Turn, TenantWatcher Watcher);
}
