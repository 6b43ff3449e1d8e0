using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Decides when a leader yields to a candidate with a higher priority, and how long it waits after resigning.
/// </summary>
internal sealed class YieldPolicy(
    CandidateId self, MemberHeartbeat heartbeat, LeaseObserver observer, ElectionDurations times, TimeProvider clock)
{
    /// <summary>Whether a live candidate has a strictly higher priority.</summary>
    /// <remarks>
    /// Always false during the first lease duration of a term. The higher-priority candidate may have just resigned and
    /// not be campaigning yet, and leadership would then move back and forth.
    /// </remarks>
    public bool HasPreferredCandidate(LeaderLoop leaderLoop, int priority) =>
        clock.GetElapsedTime(leaderLoop.StartedAt) > times.LeaseDuration + times.RetryPeriod &&
        heartbeat.Alive.Any(m => m.Priority > priority && m.Role is Role.Follower or Role.Candidate);

    /// <summary>
    /// After an explicit resignation, stays out of the election for one lease duration if there are other candidates.
    /// They may have resigned too, or be partitioned, so the wait ends if the lease stays free.
    /// </summary>
    public async Task HoldOffAsync(Campaign campaign, Leadership resigned)
    {
        // A predecessor that has just resigned may notice the free lease only with its next poll.
        var followsResignation = resigned.Succession.WasHandedOver && resigned.Age < times.LeaseDuration;
        var patience = times.RetryPeriod * (followsResignation ? 2 : 1);
        if (CountOthers() == 0 && !await heartbeat.HasNewcomerAsync(self))
            return;
        var end = clock.After(times.LeaseDuration);
        while (!campaign.IsStopped && clock.Until(end) > TimeSpan.Zero && !IsNeeded())
            await campaign.PauseAsync(Min(clock.Until(end), times.RetryPeriod / 16));

        bool IsNeeded() => observer.FreeFor > TimeForOthersToAcquire();

        // The node that resigned last returns last, and a third candidate gets time to poll.
        TimeSpan TimeForOthersToAcquire()
        {
            var wasLastLeader = observer.HighestTerm <= resigned.Token;
            if (wasLastLeader)
                return patience;

            var hasThirdCandidate = CountOthers() > 1;
            return hasThirdCandidate ? times.RetryPeriod : times.RetryPeriod / 4;
        }
    }

    private int CountOthers() => heartbeat.Recent.Count(m => m.Id != self && m.Role != Role.Observer);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
