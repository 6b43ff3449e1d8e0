using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>What the balancer must know about failures.</summary>
/// <param name="Offered">The slots that have kept failing on their owner, and that another node is to try.</param>
/// <param name="Avoided">The nodes that get a partition only if no other node has room.</param>
internal sealed record FailureAdvice(IReadOnlySet<int> Offered, IReadOnlySet<CandidateId> Avoided)
{
    public static FailureAdvice None { get; } = new(new HashSet<int>(), new HashSet<CandidateId>());

    public bool IsSameAs(FailureAdvice other) => Offered.SetEquals(other.Offered) && Avoided.SetEquals(other.Avoided);
}

/// <summary>
/// Follows the failures in the nodes' reports during one term of the planning election. One delay doubles with each
/// move of a failing partition, and another grows each time that a node loses partitions while most of them fail.
/// </summary>
internal sealed class FailureTracker(TimeProvider clock, TimeSpan leaseDuration)
{
    /// <summary>Each trial of a broken node interrupts a whole share, so its delay grows faster than a key's.</summary>
    private const int DoublingsPerLoss = 3;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    private readonly JobRetry _delays = new() { InitialDelay = leaseDuration, MaxDelay = MaxDelay };
    private readonly Dictionary<string, FailingKey> _keys = [];
    private readonly Dictionary<CandidateId, (int Losses, long Until)> _nodes = [];
    private HashSet<CandidateId> _mostlyFailing = [];
    private FailureAdvice _advice = FailureAdvice.None;

    /// <summary>Returns the same instance for as long as the advice does not change.</summary>
    public FailureAdvice Update(PartitionPlan plan, IReadOnlyList<PartitionMember> members)
    {
        var now = clock.GetTimestamp();
        HashSet<int> offered = [];
        _mostlyFailing = [];
        foreach (var member in members.Where(m => m.Report.States.Contains(SlotState.Failed)))
        {
            var states = member.Report.States;
            if (states.Count(state => state == SlotState.Failed) * 2 > states.Count(state => state.IsHeld()))
                _mostlyFailing.Add(member.Id);
            for (var slot = 0; slot < Math.Min(states.Length, plan.Keys.Count); slot++)
            {
                if (states[slot] != SlotState.Failed || plan.Keys[slot] is not { } key)
                    continue;

                var isDueToMove = RecordFailure(key, member.Id, now);
                if (isDueToMove)
                    offered.Add(slot);
            }
        }

        foreach (var key in _keys.Where(key => clock.GetElapsedTime(key.Value.SeenAt) > MaxDelay * 2))
            _keys.Remove(key.Key);
        foreach (var node in _nodes.Where(node => clock.GetElapsedTime(node.Value.Until) > MaxDelay))
            _nodes.Remove(node.Key);
        var avoided = _nodes.Where(node => now < node.Value.Until).Select(node => node.Key).Concat(_mostlyFailing);
        var advice = new FailureAdvice(offered, avoided.ToHashSet());
        if (!advice.IsSameAs(_advice))
            _advice = advice;

        return _advice;
    }

    /// <summary>Counts the offers for which a new plan has found another node.</summary>
    public void OnPlanned(PartitionPlan previous, PartitionPlan next)
    {
        foreach (var slot in _advice.Offered.Where(slot => slot < Math.Min(previous.Keys.Count, next.Keys.Count)))
        {
            var planned = next.Assignments[slot];
            var startsMoving = planned.IsMoving && !previous.Assignments[slot].IsMoving;
            if (!startsMoving || planned.Owner is not { } owner)
                continue;

            if (next.Keys[slot] is not { } name || !_keys.TryGetValue(name, out var key))
                continue;

            _keys[name] = key with { Moves = key.Moves + 1, Since = clock.GetTimestamp() };
            if (!_mostlyFailing.Contains(owner))
                continue;
            // The partitions that a node loses while it is avoided count once, however many they are.
            var (losses, until) = _nodes.GetValueOrDefault(owner, (0, long.MinValue));
            var isAlreadyAvoided = clock.GetTimestamp() < until;
            if (!isAlreadyAvoided)
                losses++;

            _nodes[owner] = (losses, clock.After(_delays.GetDelay(1 + (losses * DoublingsPerLoss))));
        }
    }

    /// <summary>
    /// Returns whether the partition has kept failing on this owner for long enough to try another node. It also keeps
    /// failing if it runs for less than a lease duration between failures.
    /// </summary>
    private bool RecordFailure(string name, CandidateId owner, long now)
    {
        var key = _keys.GetValueOrDefault(name);
        var continues = key.Owner == owner && clock.GetElapsedTime(key.SeenAt) < leaseDuration;
        key = new(owner, Since: continues ? key.Since : now, SeenAt: now, key.Moves);
        _keys[name] = key;
        return clock.GetElapsedTime(key.Since) >= _delays.GetDelay(key.Moves + 1);
    }

    private readonly record struct FailingKey(CandidateId? Owner, long Since, long SeenAt, int Moves);
}
