using System.Collections.Immutable;

namespace AspireElection;

/// <summary>How a node takes part in its election.</summary>
/// <param name="Campaigns">Whether the node tries to acquire the lease. A current term continues either way.</param>
/// <param name="ResignsBecause">Why the node must not lead, or null if it may.</param>
/// <param name="Priority">The priority that other nodes see.</param>
/// <param name="RanksLast">Whether the node would run only part of its work, and so lets others lead.</param>
/// <param name="AdmittedJobs">The work that may start, or null if all of it may.</param>
internal readonly record struct NodeConduct(
    bool Campaigns, LossReason? ResignsBecause, int Priority, bool RanksLast, ImmutableHashSet<string>? AdmittedJobs)
{
    public bool Admits(string job) => AdmittedJobs?.Contains(job) != false;
}

/// <summary>Derives a node's conduct from its state, without side effects.</summary>
internal static class NodeRules
{
    /// <summary>Moves a priority below all usual ones, and keeps the order among the nodes that add it.</summary>
    private const int LastPlaceOffset = -1_000_000_000;

    public static NodeConduct Decide(NodeState state, bool leads)
    {
        var resignsBecause = FindReasonToResign(state);
        // A node could not work as the leader without its schema. After a canceled wait, it therefore campaigns again
        // only once its version has succeeded. But if all nodes wait, one must lead to make their record readable.
        var awaitsSchema = state.SchemaWaits > 0 || state.Schema == SchemaNeed.Unmet;
        var lacksSchema = state.Phase == NodePhase.Migrating || (awaitsSchema && !state.RecordNeedsLeader);
        var isWilling = state is { Phase: not NodePhase.Created, IsObserver: false, Abstentions: 0 };
        isWilling &= state.Exclusion == Exclusion.None;
        var campaigns = isWilling && resignsBecause is null && !lacksSchema;
        var ranksLast = RanksLast(state, leads);
        return new(campaigns, resignsBecause, GetPriority(state, ranksLast), ranksLast, GetAdmittedJobs(state));
    }

    /// <summary>Whether a member advertises the priority of a node that ranks last.</summary>
    public static bool IsInLastPlace(Member member) => member.Priority < LastPlaceOffset / 2;

    private static LossReason? FindReasonToResign(NodeState state)
    {
        if (state.Phase >= NodePhase.Draining)
            return LossReason.Stopped;

        if (state.Exclusion == Exclusion.Excluded)
            return LossReason.Resigned;

        return state is { IsStandby: false, Exit: ExitStage.None, IsRetired: false } ? null : LossReason.Resigned;
    }

    /// <summary>
    /// A leader ranks last only if its start is overdue. It is then stuck or runs a one-off command, and would keep all
    /// other work from running, so any started node preempts it.
    /// </summary>
    private static bool RanksLast(NodeState state, bool leads)
    {
        if (state.HandoverRequests > 0 || state.Phase is not (NodePhase.AheadOfHost or NodePhase.Overdue))
            return false;

        // After a handover, the previous build would take over and keep this build's work from running.
        if (state is { Phase: NodePhase.Overdue, HasRequestedHandover: false })
            return true;

        return !state.AwaitedJobs.IsEmpty && !leads;
    }

    /// <summary>
    /// A leader yields to a higher priority, so a request for a handover is advertised as the highest, and standby as
    /// the lowest.
    /// </summary>
    private static int GetPriority(NodeState state, bool ranksLast) => state switch
    {
        { IsStandby: true } => Member.StandbyPriority,
        { HandoverRequests: > 0 } => int.MaxValue,
        _ when ranksLast => Math.Max(state.Priority, LastPlaceOffset) + LastPlaceOffset,
        _ => state.Priority,
    };

    private static ImmutableHashSet<string>? GetAdmittedJobs(NodeState state) => state.Phase switch
    {
        NodePhase.Serving => null,
        NodePhase.AheadOfHost or NodePhase.Overdue => state.AwaitedJobs,
        _ => [],
    };
}
