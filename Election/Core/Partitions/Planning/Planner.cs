using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>Keeps the plan up to date during one term of the planning election. The node's loop calls it.</summary>
/// <remarks>
/// The ledger is intact if its last read found a valid plan and its origin. A plan is recovering for a lease duration
/// after the store has lost its data, because a former owner may still trust its lease. A fixed count of partitions has
/// no key source.
/// </remarks>
internal sealed class Planner(
    PartitionService service,
    Leadership leadership,
    PlanLedger ledger,
    Roster roster,
    LocalPartitions local,
    KeySource? keys)
{
    private readonly KeyPlanner _keyPlanner = new(service, leadership.Term, ledger, local);
    private readonly long _startedAt = service.Context.Clock.GetTimestamp();
    private readonly MoveHistory _history = new(roster);
    private readonly FailureTracker _failures = new(service.Context.Clock, service.Times.LeaseDuration);
    private FailureAdvice _advice = FailureAdvice.None;
    private (PartitionPlan?, long, KeyList?, int, bool, FailureAdvice?, int, JobSchedule?) _plannedFor;
    private long? _missingSince;
    private long? _recoveringSince;
    private long? _unsettledSince;
    private long _removeStaleAt;

    public Leadership Leadership => leadership;

    /// <summary>Whether the key source keeps failing here, and another node could try it.</summary>
    public bool ShouldYield => keys?.KeepsFailing == true && roster.HasAvailablePeer;

    /// <summary>When the first plan is due, if the planner is waiting for that.</summary>
    public long DueAt =>
        _missingSince + Times.FirstPlanDelay.ToTicksOf(Clock) is { } due && due > Clock.GetTimestamp()
            ? due
            : long.MaxValue;

    private ElectionContext Context => service.Context;

    private TimeProvider Clock => Context.Clock;

    private PartitionTimes Times => service.Times;

    /// <summary>Writes a new plan if the reports or the keys call for one.</summary>
    public async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var settled = FindSettled();
        var call = keys?.Latest;
        var listed = call?.List;
        await _keyPlanner.CheckRecordsAsync(call, cancellationToken);
        var hasRecovered = _recoveringSince is { } since && Clock.GetElapsedTime(since) > Times.LeaseDuration;
        var mayContinueRecovery = !hasRecovered;
        _advice = ledger.Plan is { } current ? _failures.Update(current, roster.Responsive) : FailureAdvice.None;
        var inputs = (
            ledger.Plan, roster.Revision, listed, settled.Count, mayContinueRecovery, _advice,
            _keyPlanner.Revision, service.Definition.Work.Schedule);
        if (inputs != _plannedFor || !ledger.IsIntact)
        {
            // A trial plan shows whether the ledger is worth reading. Every write must follow a read, because the
            // member list of a store that has just lost its data looks as if all other nodes had left.
            var knowsStoredPlan = ledger.ReadAt >= _startedAt && ledger.IsIntact;
            if (!knowsStoredPlan || Plan(settled, call, mayContinueRecovery) is not null)
            {
                await ledger.ReadAsync(cancellationToken);
                if (!MayWrite(listed))
                    return;
                if (Plan(settled, call, mayContinueRecovery) is { } change)
                    await WriteAsync(change.Plan, change.Moves, call, cancellationToken);
            }

            _plannedFor = inputs;
        }

        if (leadership.IsTrusted && ledger.IsIntact)
            await _keyPlanner.OnPlannedAsync(call, cancellationToken);

        if (ledger.Plan?.IsRecovering == true)
            _recoveringSince ??= Clock.GetTimestamp();
        else
            _recoveringSince = null;
        await RemoveStaleMembersAsync(cancellationToken);
        await RecordActivityAsync(cancellationToken);
    }

    /// <summary>
    /// Returns the nodes among which partitions may move: none until the nodes have stayed the same for the settling
    /// time, so that a rolling update does not move partitions to nodes that are about to stop.
    /// </summary>
    private HashSet<CandidateId> FindSettled()
    {
        if (Clock.GetElapsedTime(roster.ChangedAt) >= Times.SettlingTime)
        {
            _unsettledSince = null;
        }
        else
        {
            // Nodes that keep coming and going must not prevent balancing among the others forever.
            _unsettledSince ??= roster.ChangedAt;
            if (Clock.GetElapsedTime(_unsettledSince.Value) < Times.MaxSettlingTime)
                return [];
        }

        return [.. roster.Responsive.Select(m => m.Id).Where(id => roster.AvailableFor(id) >= Times.SettlingTime)];
    }

    private bool MayWrite(KeyList? listed)
    {
        var hasOtherPartitionCount = ledger.Plan is { } plan && plan.Count != service.Definition.Count;
        if (ledger.HasNewerFormat || hasOtherPartitionCount)
            return false;

        var awaitsKeySource = keys is not null && listed is null;
        if (!ledger.IsIntact)
        {
            _missingSince ??= Clock.GetTimestamp();
            var hasFirstPlanDelayPassed = DueAt == long.MaxValue;
            return hasFirstPlanDelayPassed && !awaitsKeySource;
        }

        // While no node ran the partitions, no node followed the keys either, so the stored ones may be outdated.
        if (awaitsKeySource && !IsAnyPartitionHeld())
            return false;

        _missingSince = null;
        return true;
    }

    private bool IsAnyPartitionHeld() =>
        roster.Responsive.Any(member => member.Report.States.Any(state => state.IsHeld()));

    /// <summary>Distinguishes a plan that the store has lost from one that has never been written.</summary>
    private bool HasAnyNodeSeenPlan() =>
        ledger.Plan is not null || roster.Responsive.Any(member => member.Report.PlanVersion > 0);

    /// <summary>Returns null if the stored plan needs no change.</summary>
    private (PartitionPlan Plan, List<PartitionMove> Moves)? Plan(
        HashSet<CandidateId> settled, KeyCall? call, bool mayContinueRecovery)
    {
        var stored = ledger.Plan ?? PartitionPlan.Unassigned(service.Definition.Count);
        var listed = call?.List;
        var keyed = _keyPlanner.Apply(stored, call);
        var assignments =
            Balancer.Balance(keyed, roster.Responsive, settled.Contains, service.Definition.Rotation, _advice);
        var moves = _history.Find(keyed, Clock.GetUtcNow());
        var continuesRecovery = stored.IsRecovering && mayContinueRecovery;
        var next = keyed with
        {
            Application = service.Application,
            Assignments = assignments,
            Moves = MoveHistory.Append(stored.Moves, moves),
            KeyError = listed is null ? stored.KeyError : listed.Error,
            IsRecovering = ledger.IsIntact ? continuesRecovery : HasAnyNodeSeenPlan(),
        };
        if (!ledger.IsIntact)
            return (next, moves);

        var hasSameKeys = ReferenceEquals(keyed, stored) && next.KeyError == stored.KeyError;
        var hasSamePlacement = moves.Count == 0 && assignments.SequenceEqual(stored.Assignments);
        var isSame = hasSameKeys && hasSamePlacement && next.IsRecovering == stored.IsRecovering;
        return isSame ? null : (next, moves);
    }

    private async Task WriteAsync(
        PartitionPlan plan, List<PartitionMove> moves, KeyCall? call, CancellationToken cancellationToken)
    {
        if (!leadership.IsTrusted)
            return;
        var wasLost = plan.IsRecovering && !ledger.IsIntact;
        if (wasLost)
            _recoveringSince = null;
        if (ledger.Plan is { } previous)
        {
            _history.Remember(previous);
            _failures.OnPlanned(previous, plan);
        }

        await _keyPlanner.WriteAsync(plan, call, cancellationToken);
        _missingSince = null;
        if (wasLost)
            PartitionLog.PlanLost(Context.Logger, Context.Election, service.Name, Times.LeaseDuration.TotalSeconds);
        foreach (var move in moves)
            PartitionMetrics.CountMove(service, move);
    }

    /// <summary>Lets the <see cref="RenameCheck"/> of a later build see when this service last ran.</summary>
    private async Task RecordActivityAsync(CancellationToken cancellationToken)
    {
        var canBeRenamed = service.Definition is { Work.IsService: true, Count: > 0 };
        if (!canBeRenamed || !leadership.IsTrusted || !ledger.IsIntact)
            return;

        var now = Clock.GetUtcNow();
        var isRecent = now - ledger.ActiveAt < PlanLedger.ActivityPeriod;
        if (!isRecent)
            await ledger.WriteActiveAtAsync(leadership.Term, now, cancellationToken);
    }

    private async Task RemoveStaleMembersAsync(CancellationToken cancellationToken)
    {
        if (!roster.HasUnresponsive || Clock.GetTimestamp() < _removeStaleAt)
            return;
        _removeStaleAt = Clock.After(Times.LeaseDuration);
        await Context.Store.RemoveStaleAsync(service.PlanElection, Context.Times.NodeTimeout, cancellationToken);
    }
}
