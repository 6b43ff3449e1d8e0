using AspireElection.Partitions;

namespace AspireElection.Testing;

/// <summary>
/// Writes the plan of one partitioned job or service. A <see cref="KeyPlanner"/> records its keys, as for real
/// replicas, and the test decides the owners. Not thread-safe.
/// </summary>
/// <param name="store">The store of the test's nodes.</param>
/// <param name="election">The planning election.</param>
/// <param name="clock">The clock of the store.</param>
internal sealed class TestPlan(IElectionStore store, string election, TimeProvider clock)
{
    private readonly PlanLedger _ledger = new(store, election, clock);
    private readonly Term _term = new(election, new CandidateId("test", "test"), 1);
    private (PartitionNode Node, KeyPlanner Planner)? _current;

    /// <summary>Null before the first write.</summary>
    public PartitionPlan? Plan => _ledger.Plan;

    /// <summary>The removed keys that may have unfinished runs.</summary>
    public IEnumerable<string> Removed => _ledger.Removed.Keys;

    public IEnumerable<string> KeysOf(CandidateId owner) =>
        from slot in Plan?.Keys.Zip(Plan.Assignments) ?? []
        where slot.First is not null && slot.Second.Owner == owner
        select slot.First;

    /// <summary>Notes that the key source has kept returning the plan's keys until now.</summary>
    public Task ConfirmAsync(PartitionNode node, CancellationToken cancellationToken) =>
        PlannerOf(node).OnPlannedAsync(ToCall(node, ListKeys()), cancellationToken);

    /// <summary>Records the keys that the source has returned, and returns whether the plan has changed.</summary>
    public async Task<bool> SetKeysAsync(
        PartitionNode node, Dictionary<string, PartitionKey> keys, CancellationToken cancellationToken)
    {
        var planner = PlannerOf(node);
        var call = ToCall(node, keys);
        var hasUncheckedRecords = true;
        while (hasUncheckedRecords)
            hasUncheckedRecords = await planner.CheckRecordsAsync(call, cancellationToken);

        // A change can take two plans.
        var hasChanged = false;
        for (var next = Apply(); !ReferenceEquals(next, Plan); next = Apply())
        {
            await planner.WriteAsync(next, call, cancellationToken);
            hasChanged = true;
        }

        await planner.OnPlannedAsync(call, cancellationToken);
        return hasChanged;

        PartitionPlan Apply() => planner.Apply(StoredOrEmpty(node), call);
    }

    /// <summary>Adds a key that the test names. It has always existed, has no end, and is not paused.</summary>
    public async Task AddKeyAsync(PartitionNode node, string key, CancellationToken cancellationToken)
    {
        var keys = ListKeys();
        var zone = keys.GetValueOrDefault(key)?.TimeZone;
        var isZoneKnown = node.Service.Definition.Work.Schedule?.InZone(zone) is not null;
        keys[key] = new PartitionKey(key) { TimeZone = isZoneKnown ? zone : null };
        var planner = PlannerOf(node);
        var call = ToCall(node, keys);
        var next = planner.Apply(StoredOrEmpty(node), call);
        var listings = next.Listings.ToDictionary();
        listings[key] = new() { TimeZone = keys[key].TimeZone };
        await planner.WriteAsync(next with { Listings = listings }, call, cancellationToken);
        await planner.OnPlannedAsync(call, cancellationToken);
    }

    /// <summary>Gives keys of the plan to an owner or to no node, and returns whether the plan has changed.</summary>
    public async Task<bool> SetOwnerAsync(
        PartitionNode node, IReadOnlySet<string> keys, CandidateId? owner, CancellationToken cancellationToken)
    {
        var plan = StoredOrEmpty(node);
        Assignment[] assignments =
        [
            .. plan.Keys.Zip(
                plan.Assignments, (key, planned) => key is not null && keys.Contains(key) ? new(owner) : planned),
        ];
        if (assignments.SequenceEqual(plan.Assignments))
            return false;

        await _ledger.WriteAsync(_term, plan with { Assignments = assignments }, cancellationToken);
        return true;
    }

    /// <summary>A fixed count has no key source.</summary>
    private static KeyCall? ToCall(PartitionNode node, Dictionary<string, PartitionKey> keys) =>
        node.Service.Definition.Count > 0 ? null : new(new(keys, Error: null), node.Service.Work.Clock.GetUtcNow());

    private PartitionPlan StoredOrEmpty(PartitionNode node) =>
        Plan ?? PartitionPlan.Unassigned(node.Service.Definition.Count);

    private Dictionary<string, PartitionKey> ListKeys() =>
        Plan?.Keys.OfType<string>().ToDictionary(key => key, Plan.KeyOf) ?? [];

    /// <summary>Another node may have another schedule, so it plans like the next term's planner.</summary>
    private KeyPlanner PlannerOf(PartitionNode node)
    {
        if (_current?.Node != node)
            _current = (node, new KeyPlanner(node.Service, _term, _ledger, node.Local));

        return _current.Value.Planner;
    }
}
