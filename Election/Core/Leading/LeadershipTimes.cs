namespace AspireElection;

/// <summary>The effective durations of an election, derived from its options.</summary>
internal sealed record LeadershipTimes(
    TimeSpan Lease,
    TimeSpan Margin,
    TimeSpan RenewPeriod,
    TimeSpan RetryPeriod,
    TimeSpan DrainLimit,
    TimeSpan NodeTimeout)
{
    private static LeadershipTimes? s_last;

    /// <summary>The length of the trust window, counted from when a confirmed request was sent.</summary>
    public TimeSpan Trust => Lease - Margin;

    /// <summary>The maximum time that a wait goes without reading the clock.</summary>
    public TimeSpan Slice => Lease / 10;

    /// <summary>How early a renewal or a heartbeat may be sent, to batch it with those of other elections.</summary>
    public TimeSpan Slack => RenewPeriod / 4;

    public TimeSpan HeartbeatPeriod => Shorter(NodeTimeout / 3, Lease);

    /// <summary>The timeout of a membership request.</summary>
    public TimeSpan MembersBound => Lease < TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : Lease;

    /// <summary>
    /// Reuses the previous instance if it is equal, because the elections of a process usually share their durations.
    /// </summary>
    public static LeadershipTimes From(ElectionOptions options)
    {
        var times = Of(options);
        if (Volatile.Read(ref s_last) is { } last && last == times)
            return last;
        Volatile.Write(ref s_last, times);
        return times;
    }

    private static LeadershipTimes Of(ElectionOptions options) => new(
        options.LeaseDuration,
        options.Margin ?? options.LeaseDuration / 10,
        options.RenewPeriod ?? options.LeaseDuration / 3,
        options.RetryPeriod ?? Shorter(options.LeaseDuration / 5, TimeSpan.FromSeconds(2)),
        options.DrainLimit,
        options.NodeTimeout ?? options.LeaseDuration * 3);

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
