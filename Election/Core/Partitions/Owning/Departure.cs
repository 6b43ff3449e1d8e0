using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// Delays the stop of a node until a node that has just joined is in the queue for its partitions. In a rolling update
/// they would otherwise go to old nodes, and move again with each step.
/// </summary>
internal sealed class Departure(PartitionService service, Action wake)
{
    private readonly TaskCompletionSource _checked = new();
    private readonly TaskCompletionSource _ready = new();
    private volatile bool _isRequested;

    /// <summary>Whether the node's loop is to call <see cref="Check"/>, and to tick faster.</summary>
    public bool IsPending => _isRequested && !_ready.Task.IsCompleted;

    /// <summary>Whether the loop has yet to read the member list for this departure.</summary>
    public bool IsDue => IsPending && !_checked.Task.IsCompleted;

    public async Task WaitAsync()
    {
        var (clock, limit) = (service.Context.Clock, service.Times.MaxDepartureDelay);
        _isRequested = true;
        wake();
        // A store that does not respond promptly must not prolong the shutdown.
        if (await _checked.Task.CompletesWithinAsync(limit / 10, clock))
            await _ready.Task.CompletesWithinAsync(limit, clock);
        _ready.TrySetResult();
    }

    /// <param name="plan">The latest plan.</param>
    /// <param name="roster">The other nodes, or null if their reports could not be read.</param>
    public void Check(PartitionPlan? plan, Roster? roster)
    {
        if (plan is null || roster is null || !HasNewcomer(roster) || AreSuccessorsReady(plan, roster))
            _ready.TrySetResult();
        _checked.TrySetResult();
    }

    private bool HasNewcomer(Roster roster) => roster.Responsive.Any(member =>
        member.Id != service.Self && member.Report.IsAvailable &&
        roster.AvailableFor(member.Id) < service.Times.ReportTimeout);

    /// <summary>The planner may not have seen the new node yet, so this computes the plan that it will write.</summary>
    private bool AreSuccessorsReady(PartitionPlan plan, Roster roster) =>
        Balancer.Balance(plan, roster.Responsive, static _ => false, service.Definition.Rotation).Index().All(slot =>
            slot.Item.Owner != service.Self || slot.Item.Successor is not { } successor ||
            roster.Responsive.HasOnlyWaiter(slot.Index, successor, service.Self));
}
