using System.Diagnostics.CodeAnalysis;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>Writes the plans of partitioned services in place of a planner, as a test dictates.</summary>
/// <param name="store">The store of the test's nodes.</param>
/// <param name="clock">The clock of the store.</param>
/// <param name="loseAsync">Makes a candidate lose its lease.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle to free.")]
internal sealed class TestPlans(
    IElectionStore store, TimeProvider clock, Func<CandidateCore, CancellationToken, Task> loseAsync)
{
    /// <summary>A test may block a run-once job on purpose, to check that it holds back other work.</summary>
    public static readonly TimeSpan MaxWaitForOnceJob = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(5);
    private static readonly CandidateId Writer = new("test", "test");

    private readonly SemaphoreSlim _oneAtATime = new(1);
    private readonly HashSet<PartitionNode> _nodes = [];

    /// <summary>Assigns partitions to a node and revokes them from all others, or only from that node.</summary>
    public async Task SetOwnerAsync(
        PartitionNode node, IReadOnlyList<PartitionKey> keys, bool owns, CancellationToken cancellationToken)
    {
        await _oneAtATime.WaitAsync(cancellationToken);
        try
        {
            _nodes.Add(node);
            var peers = _nodes.Where(peer => peer.Service.PlanElection == node.Service.PlanElection).ToList();
            var previous = (
                from peer in owns ? peers.Where(peer => peer != node) : [node]
                from key in keys
                where peer.Local.Find(key.Key) is not null
                select (Owner: peer, Key: key)).ToList();
            if (previous.Count > 0)
                await WriteAsync(node, [.. previous.Select(each => each.Key)], null, peers, cancellationToken);
            await Task.WhenAll(previous.Select(each => RevokeAsync(each.Owner, each.Key.Key, cancellationToken)));
            if (!owns)
                return;
            await WriteAsync(node, keys, node.Service.Self, peers, cancellationToken);
            var heldBackUntil = clock.After(MaxWaitForOnceJob);
            foreach (var key in keys.Select(each => each.Key))
            {
                await UntilAsync(
                    () => HasStarted(node, key) || (IsHeldBack(node, key) && clock.GetTimestamp() > heldBackUntil),
                    cancellationToken);
            }

            var assigned = keys.Select(each => each.Key).ToHashSet();
            await UntilAsync(() => assigned.IsSubsetOf(ListOwnedInMap(node)), cancellationToken);
        }
        finally
        {
            _oneAtATime.Release();
        }
    }

    private static IEnumerable<string> ListOwnedInMap(PartitionNode node) =>
        node.Map.Partitions.Where(partition => partition.Owner == node.Service.Self).Select(partition => partition.Key);

    private static bool IsHeldBack(PartitionNode node, string key) =>
        node.Service.Gate.Wait is not null && node.Local.Find(key) is { Runner.IsPlanned: true };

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

        return lease.Slot.Definition is JobDefinition job
            ? lease.State.IsHeld() && lease.Runner.IsPlanned &&
                (lease.Slot.Current!.HasBegun || job.RunLimit?.CountWaiting() > 0)
            : lease.State is SlotState.Running or SlotState.Failed ||
                (lease.State.IsHeld() && node.Service.IsPaused);
    }

    private async Task UntilAsync(Func<bool> condition, CancellationToken cancellationToken)
    {
        while (!condition())
            await Task.Delay(PollPeriod, clock, cancellationToken);
    }

    private async Task RevokeAsync(PartitionNode node, string key, CancellationToken cancellationToken)
    {
        if (node.Local.Find(key) is not { } lease)
            return;
        lease.Candidate.Lifetime.Abstain();
        await loseAsync(lease.Candidate, cancellationToken);
        node.Refresh();
        await UntilAsync(() => lease.IsFinished, cancellationToken);
    }

    private async Task WriteAsync(
        PartitionNode node,
        IReadOnlyList<PartitionKey> keys,
        CandidateId? owner,
        List<PartitionNode> peers,
        CancellationToken cancellationToken)
    {
        var (election, count) = (node.Service.PlanElection, node.Service.Definition.Count);
        var ledger = new PlanLedger(store, election, clock);
        await ledger.ReadAsync(cancellationToken);
        var plan = ledger.Plan ?? PartitionPlan.Unassigned(count);
        var changed = keys.Select(each => each.Key).ToHashSet();
        plan = plan.WithKeys(plan.Keys.OfType<string>().Concat(changed).ToHashSet());
        var assignments = plan.Keys.Zip(
            plan.Assignments, (slot, planned) => slot is not null && changed.Contains(slot) ? new(owner) : planned);
        plan = plan with { Assignments = [.. assignments] };
        if (node.Service.Definition.TracksListings)
        {
            var listings = plan.Listings.ToDictionary();
            foreach (var key in keys)
                listings[key.Key] = new KeyListing { Begins = key.Begins, Ends = key.Ends };

            plan = plan with { Listings = listings, ListedAt = node.Service.Work.Clock.GetUtcNow() };
        }

        await ledger.WriteAsync(new Term(election, Writer, 1), plan, cancellationToken);
        peers.ForEach(peer => peer.Refresh());
    }
}
