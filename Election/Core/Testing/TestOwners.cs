using System.Diagnostics.CodeAnalysis;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>Changes the owners of one job's or service's partitions, and waits until the nodes have followed.</summary>
/// <param name="plan">The plan of the job or service.</param>
/// <param name="clock">The clock of the store.</param>
/// <param name="loseAsync">Makes a candidate lose its lease.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle to free.")]
internal sealed class TestOwners(
    TestPlan plan, TimeProvider clock, Func<CandidateCore, CancellationToken, Task> loseAsync)
{
    private readonly SemaphoreSlim _oneAtATime = new(1);
    private volatile PartitionNode[] _nodes = [];
    private volatile bool _isChosenByTest;

    /// <summary>The node that owns the keys which the source has returned, or null.</summary>
    private PartitionNode? _sourceOwner;

    /// <summary>Whether that node has followed the key source since its last call, without an outage.</summary>
    private bool _followsSource;

    /// <summary>The nodes that have had partitions.</summary>
    public IReadOnlyList<PartitionNode> Nodes => _nodes;

    /// <summary>Whether the test has named a key, which ends the use of the key source.</summary>
    public bool IsChosenByTest => _isChosenByTest;

    /// <summary>Assigns or revokes a key that the test has chosen.</summary>
    public async Task ChooseAsync(PartitionNode node, string key, bool owns, CancellationToken cancellationToken)
    {
        using var turn = await EnterAsync(node, cancellationToken);
        _isChosenByTest = true;
        await RevokeReturnedAsync(cancellationToken);
        foreach (var previous in owns ? _nodes.Where(peer => peer != node) : [node])
            await RevokeAsync(previous, [key], cancellationToken);

        if (!owns)
            return;

        await plan.AddKeyAsync(node, key, cancellationToken);
        await plan.SetOwnerAsync(node, new HashSet<string> { key }, node.Service.Self, cancellationToken);
        await RefreshAsync(cancellationToken);
        await UntilStartedAsync(node, [key], TestWaits.MaxWaitForOnceJob, cancellationToken);
    }

    /// <summary>Records the source's keys, gives a node those for which it has room, and returns them.</summary>
    public async Task<List<PartitionKey>> AssignReturnedAsync(
        PartitionNode node, Dictionary<string, PartitionKey> keys, CancellationToken cancellationToken)
    {
        using var turn = await EnterAsync(node, cancellationToken);
        if (_sourceOwner != node)
            await RevokeReturnedAsync(cancellationToken);

        await ConfirmAsync(node, cancellationToken);
        var owned = keys.Values.OrderBy(key => key.Key, StringComparer.Ordinal).Take(node.Service.MaxPerNode).ToList();
        var names = owned.Select(key => key.Key).ToHashSet();
        var displaced = plan.KeysOf(node.Service.Self).Where(key => keys.ContainsKey(key) && !names.Contains(key));
        await RevokeAsync(node, [.. displaced], cancellationToken);
        var hasChanged = _sourceOwner != node;
        _sourceOwner = node;
        node.KeepsRemovedKeys = true;
        hasChanged |= await plan.SetKeysAsync(node, keys, cancellationToken);
        hasChanged |= await plan.SetOwnerAsync(node, names, node.Service.Self, cancellationToken);
        _followsSource = true;
        if (hasChanged)
        {
            await RefreshAsync(cancellationToken);
            await clock.UntilOrLimitAsync(
                () => HasRecordedRemovals(node, keys), TestWaits.MaxWaitForWork, cancellationToken);
        }

        await UntilStartedAsync(node, names, hasChanged ? TestWaits.MaxWaitForOnceJob : default, cancellationToken);
        return owned;
    }

    /// <summary>Notes that the keys are unknown from the last successful call until the next.</summary>
    public void OnSourceFailed() => _followsSource = false;

    /// <summary>Revokes the keys that the source has returned, if a node owns them.</summary>
    public async Task RevokeReturnedAsync(PartitionNode node, CancellationToken cancellationToken)
    {
        using var turn = await EnterAsync(node, cancellationToken);
        if (_sourceOwner != node)
            return;

        await ConfirmAsync(node, cancellationToken);
        await RevokeReturnedAsync(cancellationToken);
    }

    private static IEnumerable<string> ListOwnedInMap(PartitionNode node) =>
        node.Map.Partitions.Where(partition => partition.Owner == node.Service.Self).Select(partition => partition.Key);

    private static bool IsHeldBack(PartitionNode node, string key) =>
        node.Service.Gate.Wait is not null && node.Local.Find(key) is { Runner.IsPlanned: true };

    private static bool IsBrokenTenant(PartitionNode node, string key) =>
        node.Local.Find(key) is { Runner.IsPlanned: true } && node.Service.Work.Tenants?.FindError(key) is not null;

    private static bool HasStarted(PartitionNode node, string key)
    {
        if (!node.Service.IsEnabled || node.IsLeaving)
        {
            throw new InvalidOperationException(
                $"The node has stopped or is on standby, or '{node.Service.Name}' is disabled on it.");
        }

        if (node.Refusal is { } reason)
            throw new InvalidOperationException($"The node runs no partitions of '{node.Service.Name}': {reason}.");
        if (node.Local.Find(key) is not { } lease)
        {
            return node.Local.OwnedCount < node.Service.MaxPerNode
                ? false
                : throw new InvalidOperationException($"The node has reached the maximum of '{node.Service.Name}'.");
        }

        if (lease.RemovedAt is not null)
            return false;

        return lease.Slot.Definition is JobDefinition job
            ? lease.State.IsHeld() && lease.Runner.IsPlanned &&
                (lease.Slot.Current!.HasBegun || job.RunLimit?.CountWaiting() > 0)
            : lease.State is SlotState.Running or SlotState.Failed ||
                (lease.State.IsHeld() && node.Service.IsPaused);
    }

    private async Task<Undo> EnterAsync(PartitionNode node, CancellationToken cancellationToken)
    {
        await _oneAtATime.WaitAsync(cancellationToken);
        _nodes = [.. _nodes.Union([node])];
        return new Undo(() => _oneAtATime.Release());
    }

    /// <summary>The test may have moved the clock itself, while a planner would have kept calling the source.</summary>
    private Task ConfirmAsync(PartitionNode node, CancellationToken cancellationToken) =>
        _followsSource && node.Service.IsEnabled && !node.IsLeaving
            ? plan.ConfirmAsync(node, cancellationToken)
            : Task.CompletedTask;

    /// <summary>Whether the work of the removed keys has stopped, and terms that record them have begun.</summary>
    private bool HasRecordedRemovals(PartitionNode node, Dictionary<string, PartitionKey> keys) =>
        node.Local.GetLeases().TrueForAll(lease => lease.RemovedAt is not null || keys.ContainsKey(lease.Key)) &&
        (node.Local.Removed is null ||
            plan.Removed.All(key => node.Local.Find(key) is { RemovedAt: not null, Runner.IsPlanned: true }));

    private Task RefreshAsync(CancellationToken cancellationToken) => clock.RefreshAsync(_nodes, cancellationToken);

    private async Task UntilStartedAsync(
        PartitionNode node, HashSet<string> keys, TimeSpan waitForOnceJob, CancellationToken cancellationToken)
    {
        var heldBackUntil = clock.After(waitForOnceJob);
        foreach (var key in keys)
        {
            await clock.UntilAsync(
                () => HasStarted(node, key) || IsBrokenTenant(node, key) ||
                    (IsHeldBack(node, key) && clock.GetTimestamp() >= heldBackUntil),
                cancellationToken);
        }

        await clock.UntilAsync(() => keys.IsSubsetOf(ListOwnedInMap(node)), cancellationToken);
    }

    private async Task RevokeReturnedAsync(CancellationToken cancellationToken)
    {
        if (_sourceOwner is not { } owner)
            return;

        _followsSource = false;
        owner.KeepsRemovedKeys = false;
        await RevokeAsync(owner, [.. plan.KeysOf(owner.Service.Self), .. plan.Removed], cancellationToken);
        _sourceOwner = null;
    }

    private async Task RevokeAsync(PartitionNode node, HashSet<string> keys, CancellationToken cancellationToken)
    {
        if (keys.Count == 0)
            return;

        var planned = plan.KeysOf(node.Service.Self).Where(keys.Contains).ToHashSet();
        await plan.SetOwnerAsync(node, planned, owner: null, cancellationToken);
        await RefreshAsync(cancellationToken);
        await Task.WhenAll(keys.Select(node.Local.Find).OfType<PartitionLease>().Select(LoseAsync));

        async Task LoseAsync(PartitionLease lease)
        {
            lease.Candidate.Lifetime.Abstain();
            await loseAsync(lease.Candidate, cancellationToken);
            node.Refresh();
            await clock.UntilAsync(() => lease.IsFinished, cancellationToken);
        }
    }
}
