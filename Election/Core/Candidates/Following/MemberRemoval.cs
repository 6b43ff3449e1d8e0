using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Schedules the leader's removal of stale members, which runs with a heartbeat. The store decides which members are
/// stale.
/// </summary>
internal sealed class MemberRemoval(ElectionContext context)
{
    /// <summary>A margin for the rounding of timestamps in the stores.</summary>
    private static readonly TimeSpan RoundingMargin = TimeSpan.FromMilliseconds(5);

    private long _ranAt = context.Clock.GetTimestamp();
    private bool _foundNothing;

    public long DueAt { get; private set; } = long.MaxValue;

    private TimeProvider Clock => context.Clock;

    /// <summary>
    /// Returns whether a removal of stale members is due, and clears the schedule until the next member list arrives.
    /// That keeps an unavailable store from being retried in a tight loop.
    /// </summary>
    public bool TakeDue()
    {
        var isDue = Clock.GetTimestamp() >= DueAt;
        DueAt = long.MaxValue;
        return isDue;
    }

    /// <summary>
    /// Removes stale members if a removal is due, and otherwise once per node timeout, for member records that the
    /// member list does not show. Returns how many were removed.
    /// </summary>
    public async ValueTask<int> RunAsync(bool isDue, long heartbeatStartedAt, CancellationToken stopping)
    {
        if (!isDue && Clock.GetElapsedTime(_ranAt) < context.Times.NodeTimeout)
            return 0;
        (_ranAt, _foundNothing) = (heartbeatStartedAt, isDue);
        var removed = await context.Store.RemoveStaleAsync(context.Election, context.Times.NodeTimeout, stopping)
            .WithTimeout(context.Times.MembershipTimeout, Clock, stopping);
        _foundNothing &= removed == 0;
        return removed;
    }

    /// <summary>
    /// Schedules the removal of stale members for when the first other member reaches the node timeout.
    /// </summary>
    /// <remarks>
    /// The stored heartbeat timestamps may come from each member's clock, so this node's own measurement of a
    /// heartbeat's age counts if it is longer. If the last removal found no stale member, the next one waits for a full
    /// heartbeat period.
    /// </remarks>
    public void Schedule(MemberLiveness members, CandidateId self)
    {
        var (now, at) = (Clock.GetTimestamp(), long.MaxValue);
        var ownHeartbeat = members.All.FirstOrDefault(m => m.Id == self)?.LastHeartbeat;
        foreach (var (member, advancedAt) in members.Heartbeats)
        {
            if (member.Id == self)
                continue;
            var measured = now - advancedAt;
            var age = ownHeartbeat is { } own
                ? Math.Max((own - member.LastHeartbeat).ToTicksOf(Clock), measured)
                : measured;
            at = Math.Min(at, now + (context.Times.NodeTimeout + RoundingMargin).ToTicksOf(Clock) - age);
        }

        DueAt = _foundNothing
            ? Math.Max(at, _ranAt + (context.Times.HeartbeatPeriod - RoundingMargin).ToTicksOf(Clock))
            : at;
    }
}
