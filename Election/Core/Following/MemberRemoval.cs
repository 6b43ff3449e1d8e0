using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Schedules the leader's removal of stale members, which runs with a heartbeat. The store decides which members are
/// stale.
/// </summary>
internal sealed class MemberRemoval(ElectionContext with)
{
    /// <summary>A margin for the rounding of timestamps in the stores.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(5);

    private long _ranAt = with.Clock.GetTimestamp();
    private bool _wasTooSoon;

    public long DueAt { get; private set; } = long.MaxValue;

    private TimeProvider Clock => with.Clock;

    /// <summary>
    /// Returns whether a removal is due, and clears the schedule until the next member list arrives. That keeps an
    /// unavailable store from being retried in a tight loop.
    /// </summary>
    public bool TakeDue()
    {
        var isDue = Clock.GetTimestamp() >= DueAt;
        DueAt = long.MaxValue;
        return isDue;
    }

    /// <summary>
    /// Removes stale members if that is due, and otherwise once per node timeout, for records that the list does not
    /// show. Returns how many were removed.
    /// </summary>
    public async ValueTask<int> RunAsync(bool isDue, long heartbeatBegan, CancellationToken stopping)
    {
        if (!isDue && Clock.GetElapsedTime(_ranAt) < with.Times.NodeTimeout)
            return 0;
        (_ranAt, _wasTooSoon) = (heartbeatBegan, isDue);
        var removed = await with.Store.RemoveStaleAsync(with.Election, with.Times.NodeTimeout, stopping).Within(with.Times.MembersBound, Clock, stopping);
        _wasTooSoon &= removed == 0;
        return removed;
    }

    /// <summary>Schedules the removal for when the first other member reaches the node timeout.</summary>
    /// <remarks>
    /// The stored timestamps may come from each member's clock, so this node's own measurement counts if it is longer.
    /// If the last removal found no stale member, the next one waits for a full heartbeat period.
    /// </remarks>
    public void Plan(LivingMembers members, CandidateId self)
    {
        var (now, at) = (Clock.GetTimestamp(), long.MaxValue);
        var heardAt = members.All.FirstOrDefault(m => m.Id == self)?.LastHeartbeat;
        foreach (var (member, movedAt) in members.Heard)
        {
            if (member.Id == self)
                continue;
            var known = now - movedAt;
            var silence = heardAt is { } own ? Math.Max((own - member.LastHeartbeat).ToTicksOf(Clock), known) : known;
            at = Math.Min(at, now + (with.Times.NodeTimeout + Rounding).ToTicksOf(Clock) - silence);
        }

        DueAt = _wasTooSoon ? Math.Max(at, _ranAt + (with.Times.HeartbeatPeriod - Rounding).ToTicksOf(Clock)) : at;
    }
}
