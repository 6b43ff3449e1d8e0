namespace AspireElection.Partitions;

/// <summary>
/// Computes the next assignments from the previous ones and the nodes' reports. It has no other input, and its result
/// is a fixed point while the reports stay the same.
/// </summary>
internal sealed class Balancer
{
    private readonly PartitionPlan _plan;
    private readonly IReadOnlyList<PartitionMember> _members;
    private readonly List<Node> _nodes;
    private readonly List<Slot> _slots = [];

    private Balancer(PartitionPlan plan, IReadOnlyList<PartitionMember> members, int rotation, FailureAdvice failures)
    {
        (_plan, _members) = (plan, members);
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
            if (_plan.Keys[slot] is null || _plan.Assignments[slot].IsMoving ||
                _members.HolderOf(slot) is not { } holder)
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
            var holder = planned.IsMoving && Find(planned.Owner) is { } giver && giver.Report.StateOf(index).IsHeld()
                ? giver
                : Find(_members.HolderOf(index)?.Id);
            var successor = Find(planned.Successor);
            var owner = holder ?? Find(planned.Owner) ?? successor;
            _slots.Add(new Slot(index, IsHeld: holder is not null)
            {
                Owner = owner,
                Successor = successor == owner ? null : successor,
                IsMoving = planned.IsMoving && successor is not null && owner?.Id == planned.Owner,
            });
        }

        // What a node holds counts toward its maximum before what it is only planned to get.
        foreach (var slot in _slots.OrderBy(slot => slot.IsMoving || !slot.IsHeld))
        {
            slot.IsMoving &= slot.Successor?.HasRoom == true;
            if (slot is { IsMoving: false, IsHeld: false, Owner.HasRoom: false })
                (slot.Owner, slot.Successor) = (null, null);
            (slot.IsMoving ? slot.Successor : slot.Owner)?.Load += 1;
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
            if (_nodes.Where(node => node != slot.Owner && node is { HasRoom: true, IsAvoided: false })
                .MinBy(node => node.Load) is not { } to || to.Load >= maxLoad)
                continue;
            (slot.Successor, slot.IsMoving) = (to, true);
            (slot.Owner!.Load, to.Load) = (slot.Owner.Load - 1, to.Load + 1);
        }
    }

    /// <summary>
    /// Moves partitions from the fullest node to the emptiest, which takes the fewest moves. One for which its owner
    /// does not campaign yet only gets another owner.
    /// </summary>
    private void EvenOut(Func<CandidateId, bool> isSettled)
    {
        var settled = _nodes.FindAll(node => isSettled(node.Id));
        var movable = _slots
            .Where(slot => !slot.IsMoving && (slot.IsHeld || slot.Owner?.Report.StateOf(slot.Index) == SlotState.None))
            .ToLookup(slot => slot.Owner!);
        var left = settled.ToDictionary(node => node, node => movable[node].Count());
        OrderedDictionary<(Node From, Node To), int> transfers = [];
        while (settled.Where(node => left[node] > 0).Reverse().MaxBy(node => node.Load) is { } from &&
            settled.Where(node => node is { HasRoom: true, IsAvoided: false }).MinBy(node => node.Load) is { } to &&
            from.Load - to.Load > 1)
        {
            (left[from], from.Load, to.Load) = (left[from] - 1, from.Load - 1, to.Load + 1);
            transfers[(from, to)] = transfers.GetValueOrDefault((from, to)) + 1;
        }

        foreach (var ((from, to), count) in transfers)
        {
            // A node that has yet to hand over partitions may have no room to start others.
            var isGiving = _slots.Exists(slot => slot.IsMoving && slot.Owner == to);
            // A failing partition must not return to the node that it has just left. A move waits for a running job,
            // and a successor that is in the queue saves a step.
            var chosen = movable[from].Where(slot => !slot.IsMoving && slot.Owner == from && (slot.IsHeld || !isGiving))
                .OrderBy(slot => slot.IsHeld)
                .ThenBy(slot => from.Report.StateOf(slot.Index).HasFailed())
                .ThenBy(slot => from.Report.StateOf(slot.Index) == SlotState.Running)
                .ThenBy(slot => slot.Successor != to)
                .ThenByDescending(slot => slot.Index)
                .Take(count);
            foreach (var slot in chosen.ToList())
                (slot.Owner, slot.Successor, slot.IsMoving) = slot.IsHeld ? (from, to, true) : (to, null, false);
        }
    }

    /// <summary>
    /// Chooses each owner's successors so that the counts are even if that owner leaves. A node that has just joined
    /// therefore succeeds everyone, and a rolling update moves each partition once.
    /// </summary>
    private void ChooseSuccessors()
    {
        // A successor could outrun an owner that has yet to acquire the lease.
        var covered = _slots.Where(slot => !slot.IsMoving).ToLookup(slot =>
            slot.IsHeld || slot.Owner?.Report.StateOf(slot.Index) == SlotState.Blocked ? slot.Owner : null);
        foreach (var slot in covered[null])
            slot.Successor = null;
        foreach (var (position, owner) in _nodes.Index())
        {
            List<Node> others = [.. _nodes.Skip(position + 1), .. _nodes.Take(position)];
            var shares = Distribute(others, covered[owner].Count());
            List<Slot> open = [];
            foreach (var slot in covered[owner])
            {
                if (slot.Successor is { } current && others.IndexOf(current) is >= 0 and var at && shares[at] > 0)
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
        public bool IsAvoided => isAvoided;

        public CandidateId Id => member.Id;

        public NodeReport Report => member.Report;

        /// <summary>The number of partitions that the node owns once all planned moves are complete.</summary>
        public int Load { get; set; }

        public bool HasRoom => Load < Report.MaxPerNode;
    }

    private sealed record Slot(int Index, bool IsHeld)
    {
        public Node? Owner { get; set; }

        public Node? Successor { get; set; }

        public bool IsMoving { get; set; }
    }
}
