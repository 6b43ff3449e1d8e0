namespace AspireElection.History;

/// <summary>
/// Decides at the grant whether the previous leader failed, why, and how long there was no leader. The history, the
/// log, the trace and the metrics all report this result.
/// </summary>
internal static class FailoverRule
{
    /// <param name="seen">What this node observed of the previous term.</param>
    /// <param name="hadOutage">Whether this node has recently had a store outage.</param>
    /// <param name="leaseDuration">How long the server keeps the session of a leader that does not renew.</param>
    public static Succession Apply(Succession seen, bool hadOutage, TimeSpan leaseDuration)
    {
        var reason = GetReason(seen);
        var decided = seen with { FailoverReason = reason, FollowsOutage = hadOutage && reason != "died" };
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
            Uncertainty = leaseDuration,
        };
    }

    private static string? GetReason(Succession seen)
    {
        if (seen.Previous is null)
            return null;

        if (seen.EndReason is { } observed)
            return observed;

        if (seen.WasHandedOver || seen.Released)
            return null;

        return seen.SinceSessionEnded > TimeSpan.Zero ? "disconnected" : "expired";
    }
}
