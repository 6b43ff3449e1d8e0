namespace AspireElection;

/// <summary>The effective durations of an election, derived from its options.</summary>
internal sealed record ElectionDurations(
    TimeSpan LeaseDuration,
    TimeSpan Margin,
    TimeSpan RenewPeriod,
    TimeSpan RetryPeriod,
    TimeSpan DrainLimit,
    TimeSpan NodeTimeout)
{
    private static ElectionDurations? s_last;

    /// <summary>The length of the trust window, counted from when a confirmed request was sent.</summary>
    public TimeSpan TrustDuration => LeaseDuration - Margin;

    /// <summary>The maximum time that a waiting loop goes without reading the clock.</summary>
    public TimeSpan ClockCheckInterval => LeaseDuration / 10;

    /// <summary>How early a renewal or a heartbeat may be sent, to batch it with those of other elections.</summary>
    public TimeSpan Slack => RenewPeriod / 4;

    public TimeSpan HeartbeatPeriod => Min(NodeTimeout / 3, LeaseDuration);

    /// <summary>The timeout of a membership request.</summary>
    public TimeSpan MembershipTimeout =>
        LeaseDuration < TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : LeaseDuration;

    /// <summary>
    /// Computes the durations, and reuses the previously returned instance if it is equal, because the elections of a
    /// process usually share their durations.
    /// </summary>
    public static ElectionDurations From(ElectionOptions options)
    {
        var times = Of(options);
        if (Volatile.Read(ref s_last) is { } last && last == times)
            return last;
        Volatile.Write(ref s_last, times);
        return times;
    }

    private static ElectionDurations Of(ElectionOptions options) => new(
        options.LeaseDuration,
        options.Margin ?? options.LeaseDuration / 10,
        options.RenewPeriod ?? options.LeaseDuration / 3,
        options.RetryPeriod ?? Min(options.LeaseDuration / 5, TimeSpan.FromSeconds(2)),
        options.DrainLimit,
        options.NodeTimeout ?? options.LeaseDuration * 3);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
