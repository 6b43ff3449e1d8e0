using AspireElection.Timing;

namespace AspireElection;

/// <summary>When a leader has silent members taken off the list. It goes with a heartbeat; the store itself decides who is removed.</summary>
internal sealed class MemberRemoval(ElectionContext with)
{
    /// <summary>By how much the times of stores are rounded, and more.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(5);

    private long _ranAt = with.Clock.GetTimestamp();
    private bool _wasTooSoon;

    public long DueAt { get; private set; } = long.MaxValue;

    private TimeProvider Clock => with.Clock;

    /// <summary>Whether it is due. It is not again before the list is heard: a store that is away must not be tried without a pause.</summary>
    public bool TakeDue()
    {
        var isDue = Clock.GetTimestamp() >= DueAt;
        DueAt = long.MaxValue;
        return isDue;
    }

    /// <summary>Asks the store where it is due, and once a node timeout for what no list shows. Answers how many were removed.</summary>
    public async ValueTask<int> RunAsync(bool isDue, long heartbeatBegan, CancellationToken stopping)
    {
        if (!isDue && Clock.GetElapsedTime(_ranAt) < with.Times.NodeTimeout)
            return 0;
        (_ranAt, _wasTooSoon) = (heartbeatBegan, isDue);
        var removed = await with.Store.RemoveStaleAsync(with.Election, with.Times.NodeTimeout, stopping).Within(with.Times.MembersBound, Clock, stopping);
        _wasTooSoon &= removed == 0;
        return removed;
    }

    /// <summary>
    /// It is due when the first of the others will have been silent for the node timeout. The store's times may be of as many clocks as there
    /// are members, so this node's own clock counts where that is sooner. Where the store found nobody yet, it waits for the next heartbeat.
    /// </summary>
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
