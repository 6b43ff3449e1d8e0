namespace AspireElection.History;

/// <summary>
/// Decides at the grant whether the previous leader failed, why, and how long there was no leader. The history, the
/// log, the trace and the metrics all report this result.
/// </summary>
internal static class FailoverRule
{
    /// <param name="seen">What this node observed of the previous term.</param>
    /// <param name="hadOutage">Whether this node has recently had a store outage.</param>
    /// <param name="times">The election's durations.</param>
    public static Succession Apply(Succession seen, bool hadOutage, ElectionDurations times)
    {
        var reason = GetReason(seen, times);
        var decided = seen with { FailoverReason = reason, FollowsOutage = hadOutage && reason != "died" };
        var wasEndObserved = reason is null || seen.EndReason is not null;
        if (!wasEndObserved && seen.SinceLastRenewal is { } sinceRenewal)
            return MeasureFromRenewal(decided, sinceRenewal, times);

        // A server that was unavailable ends a session late, so that moment says nothing about the leader.
        if (reason != "disconnected" || decided.FollowsOutage)
            return decided;

        // The leader may have crashed just now, or have been frozen or cut off since its last renewal.
        if (seen.SinceSessionEnded == TimeSpan.Zero)
            return decided with { IsLowerBound = true, Uncertainty = seen.SinceLastAlive - seen.Leaderless };

        return decided with
        {
            FollowsSessionEnd = true,
            Leaderless = seen.SinceSessionEnded,
            IsLowerBound = true,
            Uncertainty = times.LeaseDuration,
        };
    }

    /// <summary>The leader stopped working between its last renewal and the end of its trust window.</summary>
    private static Succession MeasureFromRenewal(Succession decided, TimeSpan sinceRenewal, ElectionDurations times)
    {
        var sinceTrustEnded = sinceRenewal > times.TrustDuration ? sinceRenewal - times.TrustDuration : TimeSpan.Zero;
        return decided with
        {
            Leaderless = sinceTrustEnded,
            IsLowerBound = true,
            Uncertainty = sinceRenewal - sinceTrustEnded,
        };
    }

    private static string? GetReason(Succession seen, ElectionDurations times)
    {
        if (seen.Previous is null)
            return null;

        if (seen.EndReason is { } observed)
            return observed;

        if (seen.WasHandedOver || seen.Released)
            return null;

        // The server also ends the session of a leader that has stopped renewing, but only after its trust window.
        if (seen.SinceLastRenewal is { } sinceRenewal)
            return sinceRenewal - seen.SinceSessionEnded < times.TrustDuration ? "disconnected" : "expired";

        return seen.SinceSessionEnded > TimeSpan.Zero ? "disconnected" : "expired";
    }
}
