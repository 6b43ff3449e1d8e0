namespace AspireElection.Partitions;

/// <summary>
/// Computes the next assignments from the previous ones and the nodes' reports. It has no other input, and its result
/// is a fixed point while the reports stay the same.
/// </summary>
/// <remarks>
/// A slot is a partition's position in the plan. Its owner is the node that is meant to have its lease, its holder is
/// the node that reports having it, and its successor waits in the queue. A moving slot is to go to its successor.
/// </remarks>
internal sealed class Balancer
{
    private readonly PartitionPlan _plan;
    private readonly IReadOnlyList<PartitionMember> _members;
    private readonly List<Node> _nodes;
    private readonly List<Slot> _slots = [];

    private Balancer(PartitionPlan plan, IReadOnlyList<PartitionMember> members, int rotation, FailureAdvice failures)
    {
        _plan = plan;
        _members = members;
        var overtaken = FindOvertaken();
        var available = members.Where(m => m.Report.IsAvailable && !overtaken.Contains(m.Id)).ToList();
        var first = available.Count == 0 ? 0 : rotation % available.Count;
        _nodes =
        [
            .. available.Skip(first).Concat(available.Take(first))
                .Select(member => new Node(member, failures.Avoided.Contains(member.Id))),
        ];
    }

    /// <param name="plan">The previous plan, with the current keys.</param>
    /// <param name="members">The responsive nodes, in a stable order.</param>
    /// <param name="isSettled">Whether a node may give or receive partitions in order to even out the counts.</param>
    /// <param name="rotation">See <see cref="PartitionDefinition.Rotation"/>.</param>
    /// <param name="failures">The failing partitions and nodes, or null if there are none.</param>
    public static Assignment[] Balance(
        PartitionPlan plan,
        IReadOnlyList<PartitionMember> members,
        Func<CandidateId, bool> isSettled,
        int rotation,
        FailureAdvice? failures = null)
    {
        failures ??= FailureAdvice.None;
        var balancer = new Balancer(plan, members, rotation, failures);
        balancer.AdoptHolders();
        balancer.AssignOrphans();
        balancer.MoveFailing(failures.Offered);
        balancer.EvenOut(isSettled);
        balancer.ChooseSuccessors();
        var assignments = new Assignment[plan.Keys.Count];
        foreach (var slot in balancer._slots)
            assignments[slot.Index] = new(slot.Owner?.Id, slot.Successor?.Id, slot.IsMoving);
        return assignments;
    }

    /// <summary>
    /// Finds the nodes that still report a partition which another node has taken over. They have probably crashed,
    /// which the report timeout would show only later.
    /// </summary>
    private HashSet<CandidateId> FindOvertaken()
    {
        HashSet<CandidateId> overtaken = [];
        for (var slot = 0; slot < _plan.Keys.Count; slot++)
        {
            // During a planned move, both nodes may report the partition.
            if (_plan.Keys[slot] is null || _plan.Assignments[slot].IsMoving)
                continue;

            // A stopping node takes nothing over. Its last report can seem later because a store's times are estimates.
            if (_members.HolderOf(slot) is not { Report.IsAvailable: true } holder)
                continue;

            foreach (var member in _members)
            {
                if (member.Report.StateOf(slot).IsHeld() && member.Id != holder.Id)
                    overtaken.Add(member.Id);
            }
        }

        return overtaken;
    }

    /// <summary>
    /// Starts from who really holds each lease, so that a successor keeps what it has inherited. If the owner is gone,
    /// its successor is already in the queue and becomes the owner.
    /// </summary>
    private void AdoptHolders()
    {
        var nodes = _nodes.ToDictionary(node => node.Id);
        for (var index = 0; index < _plan.Keys.Count; index++)
        {
            if (_plan.Keys[index] is null)
                continue;
            var planned = _plan.Assignments[index];
            // A move is complete only when both nodes have reported it. Otherwise the giver would look overtaken.
            var plannedOwner = Find(planned.Owner);
            var isStillGiving = planned.IsMoving && plannedOwner?.Report.StateOf(index).IsHeld() == true;
            var holder = isStillGiving ? plannedOwner : Find(_members.HolderOf(index)?.Id);
            var successor = Find(planned.Successor);
            var owner = holder ?? plannedOwner ?? successor;
            var canStillMove = successor is not null && owner?.Id == planned.Owner;
            _slots.Add(new Slot(index, IsHeld: holder is not null)
            {
                Owner = owner,
                Successor = successor == owner ? null : successor,
                IsMoving = planned.IsMoving && canStillMove,
            });
        }

        // What a node holds counts toward its maximum before what it is only planned to get.
        foreach (var slot in _slots.OrderBy(slot => slot.IsMoving || !slot.IsHeld))
        {
            if (slot.Successor is not { HasRoom: true })
                slot.IsMoving = false;

            var isPlannedForFullNode = slot is { IsMoving: false, IsHeld: false, Owner.HasRoom: false };
            if (isPlannedForFullNode)
                slot.Reassign(owner: null);

            var eventualOwner = slot.IsMoving ? slot.Successor : slot.Owner;
            eventualOwner?.Load += 1;
        }

        Node? Find(CandidateId? id) => id is null ? null : nodes.GetValueOrDefault(id.Value);
    }

    private void AssignOrphans()
    {
        var orphans = _slots.FindAll(slot => slot.Owner is null);
        foreach (var (slot, node) in orphans.Zip(Expand(_nodes, Distribute(_nodes, orphans.Count))))
        {
            slot.Owner = node;
            node.Load++;
        }
    }

    /// <summary>
    /// If most nodes fail, the cause is probably not the owner. No node therefore gets more than twice its share, and
    /// nothing moves if all of them fail.
    /// </summary>
    private void MoveFailing(IReadOnlySet<int> offered)
    {
        var maxLoad = 2 * Math.Ceiling((double)_slots.Count / _nodes.Count);
        foreach (var slot in _slots.Where(s => s is { IsHeld: true, IsMoving: false } && offered.Contains(s.Index)))
        {
            var to = _nodes.Where(node => node != slot.Owner && node.AcceptsMoves).MinBy(node => node.Load);
            if (to is null || to.Load >= maxLoad)
                continue;

            slot.MoveTo(to);
            slot.Owner!.Load--;
            to.Load++;
        }
    }

    /// <summary>
    /// Moves partitions from the fullest node to the emptiest, which takes the fewest moves. One for which its owner
    /// does not campaign yet only gets another owner.
    /// </summary>
    private void EvenOut(Func<CandidateId, bool> isSettled)
    {
        var settled = _nodes.FindAll(node => isSettled(node.Id));
        var movable = _slots.Where(slot => slot.IsMovable).ToLookup(slot => slot.Owner!);
        foreach (var ((from, to), count) in PlanTransfers(settled, movable))
        {
            // A node that has yet to hand over partitions may have no room to start others.
            var isGiving = _slots.Exists(slot => slot.IsMoving && slot.Owner == to);
            // A failing partition must not return to the node that it has just left. A move waits for a running job,
            // and a successor that is in the queue saves a step.
            var chosen = movable[from]
                .Where(slot => !slot.IsMoving && slot.Owner == from)
                .Where(slot => slot.IsHeld || !isGiving)
                .OrderBy(slot => slot.IsHeld)
                .ThenBy(slot => from.Report.StateOf(slot.Index).HasFailed())
                .ThenBy(slot => from.Report.StateOf(slot.Index) == SlotState.Running)
                .ThenBy(slot => slot.Successor != to)
                .ThenByDescending(slot => slot.Index)
                .Take(count);
            foreach (var slot in chosen.ToList())
            {
                if (slot.IsHeld)
                    slot.MoveTo(to);
                else
                    slot.Reassign(to);
            }
        }
    }

    /// <summary>Returns how many partitions each node gives to each other node, and updates their loads.</summary>
    private static OrderedDictionary<(Node From, Node To), int> PlanTransfers(
        List<Node> nodes, ILookup<Node, Slot> movable)
    {
        var leftToGive = nodes.ToDictionary(node => node, node => movable[node].Count());
        OrderedDictionary<(Node From, Node To), int> transfers = [];
        while (nodes.Where(node => leftToGive[node] > 0).Reverse().MaxBy(node => node.Load) is { } fullest)
        {
            var emptiest = nodes.Where(node => node.AcceptsMoves).MinBy(node => node.Load);
            if (emptiest is null || fullest.Load - emptiest.Load <= 1)
                break;

            leftToGive[fullest]--;
            fullest.Load--;
            emptiest.Load++;
            transfers[(fullest, emptiest)] = transfers.GetValueOrDefault((fullest, emptiest)) + 1;
        }

        return transfers;
    }

    /// <summary>
    /// Chooses each owner's successors so that the counts are even if that owner leaves. A node that has just joined
    /// therefore succeeds everyone, and a rolling update moves each partition once.
    /// </summary>
    private void ChooseSuccessors()
    {
        var covered = _slots.Where(slot => !slot.IsMoving).ToLookup(slot => slot.NeedsSuccessor ? slot.Owner : null);
        foreach (var slot in covered[null])
            slot.Successor = null;
        foreach (var (position, owner) in _nodes.Index())
        {
            List<Node> others = [.. _nodes.Skip(position + 1), .. _nodes.Take(position)];
            var shares = Distribute(others, covered[owner].Count());
            List<Slot> open = [];
            foreach (var slot in covered[owner])
            {
                var at = slot.Successor is { } current ? others.IndexOf(current) : -1;
                var keepsSuccessor = at >= 0 && shares[at] > 0;
                if (keepsSuccessor)
                    shares[at]--;
                else
                    open.Add(slot);
            }

            open.ForEach(slot => slot.Successor = null);
            foreach (var (slot, node) in open.Zip(Expand(others, shares)))
                slot.Successor = node;
        }
    }

    /// <summary>Returns how many more partitions each node gets if the emptiest is always served first.</summary>
    private static int[] Distribute(List<Node> nodes, int count)
    {
        var shares = new int[nodes.Count];
        var emptiest = new PriorityQueue<int, (bool IsAvoided, int Load, int Position)>(nodes.Index()
            .Where(n => n.Item.HasRoom)
            .Select(n => (n.Index, (n.Item.IsAvoided, n.Item.Load, n.Index))));
        for (; count > 0 && emptiest.TryDequeue(out var at, out _); count--)
        {
            var load = nodes[at].Load + ++shares[at];
            if (load < nodes[at].Report.MaxPerNode)
                emptiest.Enqueue(at, (nodes[at].IsAvoided, load, at));
        }

        return shares;
    }

    /// <summary>Gives each node adjacent slots, which keeps its report short.</summary>
    private static IEnumerable<Node> Expand(List<Node> nodes, int[] shares) =>
        nodes.SelectMany((node, at) => Enumerable.Repeat(node, shares[at]));

    private sealed class Node(PartitionMember member, bool isAvoided)
    {
        /// <summary>Whether most of the node's partitions fail, or have recently failed.</summary>
        public bool IsAvoided => isAvoided;

        public CandidateId Id => member.Id;

        public NodeReport Report => member.Report;

        /// <summary>The number of partitions that the node owns once all planned moves are complete.</summary>
        public int Load { get; set; }

        public bool HasRoom => Load < Report.MaxPerNode;

        public bool AcceptsMoves => HasRoom && !IsAvoided;
    }

    /// <summary>The assignment of one partition while it is being planned.</summary>
    /// <param name="Index">The partition's position in the plan.</param>
    /// <param name="IsHeld">Whether an available node holds the partition's lease.</param>
    private sealed record Slot(int Index, bool IsHeld)
    {
        public Node? Owner { get; set; }

        public Node? Successor { get; set; }

        public bool IsMoving { get; set; }

        /// <summary>False during a move, and while the owner campaigns for a lease that it does not hold yet.</summary>
        public bool IsMovable => !IsMoving && (IsHeld || OwnerState == SlotState.None);

        /// <summary>False while the owner is about to acquire the lease, because a successor could outrun it.</summary>
        public bool NeedsSuccessor => IsHeld || IsOwnersCampaignFailing;

        private bool IsOwnersCampaignFailing => OwnerState == SlotState.Blocked;

        private SlotState? OwnerState => Owner?.Report.StateOf(Index);

        /// <summary>Plans a handover. The owner keeps the partition until the successor is in the queue.</summary>
        public void MoveTo(Node successor)
        {
            Successor = successor;
            IsMoving = true;
        }

        /// <summary>Changes the owner of a partition that no available node holds, which needs no handover.</summary>
        public void Reassign(Node? owner)
        {
            Owner = owner;
            Successor = null;
        }
    }
}
