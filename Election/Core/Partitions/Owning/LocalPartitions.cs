using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// The partitions of one service for which this node campaigns. It follows the plan, except that it never gives up a
/// lease merely because the plan names another owner: the plan may not know yet that this node has inherited it.
/// </summary>
/// <param name="service">The partitioned service.</param>
/// <param name="onChanged">Called from any thread when the state of a partition has changed.</param>
internal sealed class LocalPartitions(PartitionService service, Action onChanged)
{
    private const int MinWaveSize = 16;
    private const int MaxWaves = 24;

    /// <summary>
    /// Thousands of concurrent campaigns would delay the renewals until they time out, and the partitions that have
    /// been acquired would start only after all of them.
    /// </summary>
    private const int MaxStarting = 128;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, PartitionLease> _leases = new(StringComparer.Ordinal);
    private volatile KeyIndex _index = KeyIndex.Of(PartitionPlan.Unassigned(0));
    private TaskCompletionSource? _keysWanted;
    private int _admitted;
    private int _lost;
    private volatile bool _isStopped;

    public Action OnChanged => onChanged;

    /// <summary>The removed keys whose unfinished runs this node keeps, or null. Set it before each plan.</summary>
    public IReadOnlyDictionary<string, KeyListing>? Removed { get; set; }

    public int OwnedCount => Math.Min(Volatile.Read(ref _admitted), service.MaxPerNode);

    public int KeyCount => _index.Positions.Count;

    /// <summary>Whether another election has fenced out one of this node's partitions.</summary>
    public bool IsFencedOut
    {
        get
        {
            lock (_gate)
                return _leases.Values.Any(lease => lease.IsFencedOut);
        }
    }

    /// <summary>
    /// How many partitions are handed over at a time. More would prolong each one's gap, and fewer would take too many
    /// ticks on a busy node.
    /// </summary>
    private int WaveSize => Math.Max(MinWaveSize, (OwnedCount + MaxWaves - 1) / MaxWaves);

    public PartitionLease? Find(string key)
    {
        lock (_gate)
            return _leases.GetValueOrDefault(key);
    }

    /// <summary>Returns why this node cannot take one of its partitions, or null.</summary>
    public string? FindError()
    {
        lock (_gate)
            return _leases.Values.FirstOrDefault(lease => lease.State == SlotState.Blocked)?.Error;
    }

    public List<PartitionLease> GetLeases()
    {
        lock (_gate)
            return [.. _leases.Values];
    }

    /// <summary>Returns the state of each slot of the plan that was last applied.</summary>
    public SlotState[] GetStates()
    {
        lock (_gate)
        {
            var states = new SlotState[_index.Plan.Keys.Count];
            Array.Fill(states, SlotState.None);
            foreach (var lease in _leases.Values)
            {
                if (lease.RemovedAt is null && _index.Positions.TryGetValue(lease.Key, out var position))
                    states[position.Slot] = lease.State;
            }

            return states;
        }
    }

    /// <summary>Opens, closes and hands over leases as the plan and the other nodes' reports require.</summary>
    /// <param name="plan">The latest plan.</param>
    /// <param name="roster">The other nodes, or null if their reports could not be read.</param>
    /// <param name="isAvailable">False to give up all partitions.</param>
    /// <param name="intactAt">See <see cref="PartitionLease.Campaign"/>.</param>
    /// <returns>True if a campaign waits for another read of the plan.</returns>
    public bool Apply(PartitionPlan plan, Roster? roster, bool isAvailable, long intactAt)
    {
        lock (_gate)
        {
            if (_isStopped)
                return false;
            if (!ReferenceEquals(plan, _index.Plan))
                AdoptKeys(plan);
            var hasRoom = Volatile.Read(ref _admitted) < service.MaxPerNode;
            var needsRead = false;
            var handovers = _leases.Values.Count(lease => lease.IsHandingOver);
            foreach (var lease in _leases.Values)
            {
                if (lease.IsFinished)
                    _leases.Remove(lease.Key);
                else if (!isAvailable || !IsNeeded(lease, plan, roster, hasRoom))
                    _ = lease.CloseAsync(LossReason.Resigned);
                else if (lease.IsLeaving || TryJoinWave(lease, plan, roster, ref handovers))
                    lease.HandOver();
                else
                    needsRead |= lease.Campaign(intactAt);
            }

            var acceptsMore = isAvailable && hasRoom;
            if (acceptsMore && roster is not null)
                OpenLeases(plan);
            if (isAvailable && roster is not null)
                OpenRemovedLeases();
            return needsRead;
        }
    }

    /// <summary>Releases all partitions and leaves their queues, until a plan is applied again.</summary>
    public void ResignAll()
    {
        lock (_gate)
        {
            foreach (var lease in _leases.Values)
                _ = lease.CloseAsync(LossReason.Resigned);
        }
    }

    /// <summary>Releases all partitions, and opens no more.</summary>
    /// <param name="inWaves">
    /// Whether to spread the starts of the drains. Acquiring takes longer than releasing, so a partition would
    /// otherwise be stopped while its successor is still busy with the earlier ones.
    /// </param>
    public async Task StopAsync(bool inWaves)
    {
        List<PartitionLease> held, all;
        lock (_gate)
        {
            _isStopped = true;
            all = [.. _leases.Values];
            held = [.. _leases.Values.Where(lease => lease.IsHeld)];
        }

        // The first handover runs alone, because it compiles the code that all of them need.
        var waves = held.Skip(1).Chunk(WaveSize).Prepend([.. held.Take(1)]);
        foreach (var wave in inWaves ? waves.SkipLast(1) : [])
        {
            _ = CloseAsync(wave);
            await service.Context.Clock.PauseAsync(service.Times.WaveInterval, CancellationToken.None);
        }

        await CloseAsync(all);

        Task CloseAsync(IEnumerable<PartitionLease> leases)
        {
            lock (_gate)
                return Task.WhenAll([.. leases.Select(lease => lease.CloseAsync(LossReason.Stopped))]);
        }
    }

    /// <summary>Completes when this node has applied a plan that it read after this call, if keys can change.</summary>
    public Task ConfirmKeysAsync(CancellationToken stopping)
    {
        if (service.Definition.Count > 0)
            return Task.CompletedTask;
        var created = new TaskCompletionSource();
        var wanted = Interlocked.CompareExchange(ref _keysWanted, created, null) ?? created;
        onChanged();
        return wanted.Task.CompletesWithinAsync(Timeout.InfiniteTimeSpan, service.Context.Clock, stopping);
    }

    /// <summary>Returns the source to complete after the next read of the plan has been applied, or null.</summary>
    public TaskCompletionSource? TakeKeyConfirmation() => Interlocked.Exchange(ref _keysWanted, null);

    /// <summary>
    /// Counts a term toward this node's maximum. Returns null if there is no room, which happens if the owners of
    /// several partitions fail together, or if the key has just been removed or the node stops or enters standby.
    /// </summary>
    public PartitionContext? TryAdmit(string key, Leadership leadership)
    {
        var (plan, index) = _index;
        var hasRoom = Interlocked.Increment(ref _admitted) <= service.MaxPerNode;
        var acceptsPartition = hasRoom && service.IsEnabled && !_isStopped;
        if (acceptsPartition && index.TryGetValue(key, out var position))
        {
            // Code that keeps the context can outlast the lease.
            var first = plan.ListingOf(key) with { HasTimes = false };
            return new PartitionContext(key, position.Index, index.Count, leadership, service.Context.Store)
            {
                FindListing = service.Definition.Count > 0 ? null : () => _index.FindListing(key) ?? first,
            };
        }

        Interlocked.Decrement(ref _admitted);
        return null;
    }

    /// <summary>Admits a term that runs nothing, and counts toward no limit. Null if the key is back.</summary>
    public PartitionContext? TryAdmitRemoved(string key, DateTimeOffset removedAt, Leadership leadership)
    {
        if (_index.Positions.ContainsKey(key) || !service.IsEnabled || _isStopped)
            return null;

        var listing = _index.Plan.WithOwing(Removed?.GetValueOrDefault(key) ?? new() { RemovedAt = removedAt });
        return new(key, index: 0, count: 1, leadership, service.Context.Store) { FindListing = () => listing };
    }

    /// <summary>Returns how many terms have ended without a handover since the last call.</summary>
    public int TakeLostCount() => Interlocked.Exchange(ref _lost, 0);

    public void OnTermEnded(Leadership leadership)
    {
        if (leadership.EndedBecause is LossReason.Expired or LossReason.Lost)
            Interlocked.Increment(ref _lost);
        Interlocked.Decrement(ref _admitted);
        onChanged();
    }

    private void AdoptKeys(PartitionPlan plan)
    {
        var previous = _index;
        var next = KeyIndex.Of(plan);
        foreach (var key in _leases.Keys.Where(key => !next.Positions.ContainsKey(key)))
        {
            if (previous.FindListing(key) is { } last)
                next.Departed[key] = last with { HasTimes = false };
        }

        _index = next;
        if (_leases.Keys.Any(key => previous.FindListing(key) != next.FindListing(key)))
            service.Work.Commands.WakeSchedulers();
    }

    private void OpenRemovedLeases()
    {
        var room = MaxStarting - _leases.Values.Count(lease => lease.IsStarting);
        foreach (var (key, listing) in Removed?.Where(key => !_leases.ContainsKey(key.Key)).Take(room) ?? [])
            _leases[key] = new PartitionLease(service, this, key, listing.RemovedAt);
    }

    /// <summary>A lease causes another tick when it has started, which opens the next ones.</summary>
    private void OpenLeases(PartitionPlan plan)
    {
        var starting = _leases.Values.Count(lease => lease.IsStarting);
        for (var slot = 0; slot < plan.Keys.Count && starting < MaxStarting; slot++)
        {
            if (!NamesThisNode(plan.Assignments[slot]))
                continue;

            if (plan.Keys[slot] is not { } key || _leases.ContainsKey(key))
                continue;

            _leases[key] = new PartitionLease(service, this, key, removedAt: null);
            starting++;
        }
    }

    private bool NamesThisNode(Assignment planned) =>
        planned.Owner == service.Self || planned.Successor == service.Self;

    /// <summary>Whether this node is to keep the partition, or its place in the queue for it.</summary>
    private bool IsNeeded(PartitionLease lease, PartitionPlan plan, Roster? roster, bool hasRoom)
    {
        if (lease.RemovedAt is not null)
            return Removed?.ContainsKey(lease.Key) == true;

        // A plan that was re-created while the key source fails does not know the keys.
        if (!_index.Positions.TryGetValue(lease.Key, out var position))
            return plan.KeyError is not null && lease.IsHeld;
        if (lease.IsHeld)
            return true;
        if (!hasRoom)
            return false;

        var planned = plan.Assignments[position.Slot];
        if (NamesThisNode(planned))
            return true;

        var replacement = planned.Successor ?? planned.Owner;
        if (replacement is null)
            return false;

        // A former successor stays in the queue until its replacement has joined it.
        var replacementState = roster?.Find(replacement)?.Report.StateOf(position.Slot);
        return replacementState is null or SlotState.None or SlotState.Blocked;
    }

    /// <summary>Prepares a planned move. Returns whether a handover is due, and fits into the current wave.</summary>
    private bool TryJoinWave(PartitionLease lease, PartitionPlan plan, Roster? roster, ref int handovers)
    {
        var isReady = IsReadyToMove(lease, plan, roster);
        if (!lease.PrepareMove(isReady) && !lease.NeedsNewTerm)
            return false;

        handovers++;
        return handovers <= WaveSize;
    }

    /// <summary>
    /// Whether a planned handover may begin, because its successor waits alone for the lease. With any other node in
    /// the queue, the partition could go there and would have to move again.
    /// </summary>
    private bool IsReadyToMove(PartitionLease lease, PartitionPlan plan, Roster? roster)
    {
        if (!lease.IsHeld || !_index.Positions.TryGetValue(lease.Key, out var position))
            return false;

        var planned = plan.Assignments[position.Slot];
        var movesFromThisNode = planned.IsMoving && planned.Owner == service.Self;
        if (!movesFromThisNode)
            return false;

        if (roster?.Find(planned.Successor) is not { Report.IsAvailable: true } successor)
            return false;

        return roster.Responsive.HasOnlyWaiter(position.Slot, successor.Id, service.Self);
    }

    private sealed record KeyPosition(int Slot, int Index);

    private sealed record KeyIndex(PartitionPlan Plan, Dictionary<string, KeyPosition> Positions)
    {
        /// <summary>The last listings of removed keys, whose terms outlast the removal by a moment.</summary>
        public Dictionary<string, KeyListing> Departed { get; } = [];

        public static KeyIndex Of(PartitionPlan plan) => new(
            plan,
            plan.OrderedSlots.Index()
                .ToDictionary(slot => plan.Keys[slot.Item]!, slot => new KeyPosition(slot.Item, slot.Index)));

        public KeyListing? FindListing(string key) =>
            Positions.ContainsKey(key) ? Plan.ListingOf(key) : Departed.GetValueOrDefault(key);
    }
}
