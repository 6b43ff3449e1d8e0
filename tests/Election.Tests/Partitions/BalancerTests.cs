using AspireElection.Partitions;

namespace AspireElection.Tests.Partitions;

/// <summary>Runs the balancer against nodes that follow each plan immediately.</summary>
public sealed class BalancerTests
{
    private readonly Dictionary<CandidateId, int> _maxima = [];
    private PartitionPlan _plan = PartitionPlan.Unassigned(1);
    private CandidateId?[] _holders = [];
    private int _moves;

    private int[] Counts => [.. _maxima.Keys.Select(node => _holders.Count(holder => holder == node))];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Each_join_and_departure_moves_the_minimum_and_leaves_the_counts_within_one(int seed)
    {
        var random = new Random(seed);
        Reset(random.Next(1, 200));
        Join("first");
        for (var step = 0; step < 15; step++)
        {
            var before = _moves;
            int minimum;
            if (_maxima.Count > 1 && random.Next(3) == 0)
            {
                var leaving = _maxima.Keys.ElementAt(random.Next(_maxima.Count));
                minimum = _holders.Count(holder => holder == leaving);
                Leave(leaving);
            }
            else
            {
                Join($"node-{random.Next(100)}-{step}");
                minimum = _holders.Length / _maxima.Count;
            }

            Assert.Equal((minimum, _holders.Length), (_moves - before, Counts.Sum()));
            Assert.InRange(Counts.Max() - Counts.Min(), 0, 1);
        }
    }

    [Fact]
    public void A_rolling_update_that_does_not_settle_in_between_moves_each_partition_once()
    {
        Reset(256);
        List<CandidateId> old = [Join("a"), Join("b"), Join("c"), Join("d")];
        var before = _moves;

        foreach (var node in old)
        {
            Join($"new-{node.NodeId}", isSettled: false);
            Leave(node, isSettled: false);
        }

        Assert.Equal(256, _moves - before);
        Assert.Equal([64, 64, 64, 64], Counts);
    }

    [Fact]
    public void Nodes_with_different_maxima_are_filled_evenly_up_to_them()
    {
        Reset(20);
        Join("small", max: 2);
        var medium = Join("medium", max: 12);
        Join("large", max: 10);
        Assert.Equal([2, 9, 9], Counts);

        Leave(medium);

        Assert.Equal([2, 10], Counts);
    }

    [Fact]
    public void Newcomers_get_the_partitions_that_their_owner_has_not_begun_without_a_move()
    {
        Reset(12);
        Join("a");
        _holders.AsSpan(2).Clear();
        _maxima[new("b", "1")] = 12;

        Join("c");

        Assert.Equal(0, _moves);
        Assert.Equal([4, 4, 4], Counts);
    }

    [Fact]
    public void A_node_that_is_still_handing_over_gets_no_partition_that_has_not_begun()
    {
        Reset(12);
        var (owner, giver) = (Join("a"), new CandidateId("b", "1"));
        var taker = new CandidateId("c", "1");
        (_maxima[giver], _maxima[taker]) = (12, 12);
        _holders = [.. new CandidateId?[8], giver, giver, giver, giver];
        Assignment[] planned =
            [.. _holders.Select(holder => holder is null ? new(owner) : new Assignment(giver, taker, IsMoving: true))];

        var next = Balancer.Balance(_plan with { Assignments = planned }, Report(), _ => true, rotation: 0);

        Assert.Equal(planned, next);
    }

    [Fact]
    public void The_remainders_of_different_services_go_to_different_nodes()
    {
        Reset(1);
        foreach (var node in "abc")
            _maxima[new($"{node}", "1")] = 10;

        var owners = Enumerable.Range(0, 3).Select(rotation => Balancer.Balance(_plan, Report(), _ => true, rotation));

        Assert.Distinct(owners.Select(assignments => assignments[0].Owner));
    }

    private void Reset(int count) => (_plan, _holders) = (PartitionPlan.Unassigned(count), new CandidateId?[count]);

    private CandidateId Join(string name, int max = 4096, bool isSettled = true)
    {
        _maxima[new(name, "1")] = max;
        Converge(isSettled);
        return new(name, "1");
    }

    private void Leave(CandidateId node, bool isSettled = true)
    {
        _maxima.Remove(node);
        foreach (var slot in Enumerable.Range(0, _holders.Length).Where(slot => _holders[slot] == node))
            Move(slot, _plan.Assignments[slot].Successor);
        Converge(isSettled);
    }

    private void Converge(bool isSettled)
    {
        for (var round = 0; round < 5; round++)
        {
            var next = Balancer.Balance(_plan, Report(), _ => isSettled, rotation: 0);
            if (next.SequenceEqual(_plan.Assignments))
                return;
            _plan = _plan with { Assignments = next };
            foreach (var (slot, planned) in next.Index().Where(s => s.Item.IsMoving || _holders[s.Index] is null))
                Move(slot, planned.IsMoving ? planned.Successor : planned.Owner);
        }

        Assert.Fail("The plan keeps changing.");
    }

    private void Move(int slot, CandidateId? node)
    {
        _moves += _holders[slot] is null ? 0 : 1;
        _holders[slot] = node;
    }

    private PartitionMember[] Report() =>
    [
        .. _maxima.OrderBy(node => node.Key.NodeId, StringComparer.Ordinal).Select(node =>
        {
            SlotState[] states = [.. _holders.Select(h => h == node.Key ? SlotState.Running : SlotState.None)];
            return new PartitionMember(
                node.Key, new(1, states.Length, node.Value, TimeSpan.Zero, states, null), default, false);
        }),
    ];
}
