using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// Delays the stop of a node until a node that has just joined is in the queue for its partitions. In a rolling update
/// they would otherwise go to old nodes, and move again with each step.
/// </summary>
/// <remarks>
/// The limits do not shrink with the lease duration, because a healthy record store may hold each read for 50 ms.
/// </remarks>
internal sealed class Departure(PartitionService service, Action wake)
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2.5);

    /// <summary>How long an unresponsive store can prolong the shutdown.</summary>
    private static readonly TimeSpan FirstCheckTimeout = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource _checked = new();
    private readonly TaskCompletionSource _ready = new();
    private volatile bool _isRequested;

    /// <summary>Whether the node's loop is to call <see cref="Check"/>, and to tick faster.</summary>
    public bool IsPending => _isRequested && !_ready.Task.IsCompleted;

    /// <summary>Whether the loop has yet to read the member list for this departure.</summary>
    public bool IsDue => IsPending && !_checked.Task.IsCompleted;

    /// <summary>How long a node counts as having just joined.</summary>
    private TimeSpan NewcomerPeriod => TimeSpan.FromSeconds(Math.Max(service.Times.ReportTimeout.TotalSeconds, 4));

    public async Task WaitAsync()
    {
        var clock = service.Context.Clock;
        var deadline = clock.After(MaxDelay);
        _isRequested = true;
        wake();
        if (await _checked.Task.CompletesWithinAsync(FirstCheckTimeout, clock))
            await _ready.Task.CompletesWithinAsync(clock.Until(deadline).ForTimer(), clock);
        _ready.TrySetResult();
    }

    /// <param name="plan">The latest plan.</param>
    /// <param name="roster">All nodes of the service, or null if their reports could not be read.</param>
    public void Check(PartitionPlan? plan, Roster? roster)
    {
        if (!ShouldWait(plan, roster))
            _ready.TrySetResult();
        _checked.TrySetResult();
    }

    private bool ShouldWait(PartitionPlan? plan, Roster? roster)
    {
        if (plan is null || roster is null)
            return false;

        return HasNewcomer(roster) && !AreSuccessorsReady(plan, roster);
    }

    private bool HasNewcomer(Roster roster) => roster.Responsive.Any(member =>
        member.Id != service.Self && member.Report.IsAvailable && roster.AvailableFor(member.Id) < NewcomerPeriod);

    /// <summary>Whether each of this node's partitions has only its planned successor in the queue.</summary>
    private bool AreSuccessorsReady(PartitionPlan plan, Roster roster)
    {
        // The planner may not have seen the new node yet, so this predicts its choice of successors. No node counts as
        // settled, because that would also plan moves to even out the load.
        var next = Balancer.Balance(plan, roster.Responsive, isSettled: static _ => false, service.Definition.Rotation);
        foreach (var (slot, planned) in next.Index())
        {
            if (planned.Owner != service.Self || planned.Successor is not { } successor)
                continue;

            if (!roster.Responsive.HasOnlyWaiter(slot, waiter: successor, owner: service.Self))
                return false;
        }

        return true;
    }
}
