namespace AspireElection.Tests.Histories;

/// <summary>
/// At any instant of true time, at most one node considers itself the leader. If the store lost acknowledged state, the
/// old leader may overlap with the new one until it is notified, and at most until its trust window ends. The exemption
/// does not apply if the new leader knew that the old term was still live.
/// </summary>
internal sealed class AtMostOneLeader(History history) : Checker(history)
{
    /// <summary>
    /// The longest time in which a leader on a healthy connection is notified that it lost its lease.
    /// </summary>
    private static readonly long s_maxNotificationDelay = TimeSpan.FromMilliseconds(50).Ticks;

    public override void Check()
    {
        LeadershipPeriod? first = null;
        foreach (var node in History.Nodes)
        {
            if (node.CurrentPeriod is not { } period || !period.Host.IsRunning)
                continue;
            if (first is not null && !IsExempt(first, period))
            {
                Fail(
                    $"two leaders: node {first.Node.Index} in term {first.Token} and node {period.Node.Index} in " +
                    $"term {period.Token}");
                return;
            }

            first = period;
        }
    }

    private bool IsExempt(LeadershipPeriod first, LeadershipPeriod other)
    {
        var (older, newer) = first.GrantedAt < other.GrantedAt ? (first, other) : (other, first);
        // Even after a data loss, a candidate that knows of a live term must not acquire the lease.
        if (History.KnownLiveTerms.GetValueOrDefault(newer.Token)?.Contains(older.Token) == true ||
            History.TermsSeenAtDataLoss.Exists(
                t =>
                    t.Host == newer.Host && t.Term == older.Token &&
                    t.Until > newer.GrantedAt + s_maxNotificationDelay &&
                    t.At + MaxTimeInFlight(newer) < newer.GrantedAt))
        {
            return false;
        }

        foreach (var (at, notified) in History.Plan.WaitsForExpiry ? History.DataLosses : History.StateLosses)
        {
            // In the file store, a term whose file was created before the store's folder was emptied may be granted
            // afterwards.
            if (at >= older.GrantedAt - (History.Plan.Kind == StoreKind.Folder ? RoundTrip : 0) &&
                Now <= LatestStepDown(older, newer.GrantedAt, at, notified))
                return true;
        }

        return false;
    }

    /// <summary>
    /// The time for a notification from the store, a request to it and the response. In the file store, each takes
    /// several file operations.
    /// </summary>
    private long RoundTrip => History.Plan.BaseLatency * (History.Plan.Kind == StoreKind.Folder ? 20 : 4);

    /// <summary>
    /// How long an acquire request can be in flight if it was sent before its sender learned that another term is still
    /// live.
    /// </summary>
    private long MaxTimeInFlight(LeadershipPeriod period) =>
        period.Node.Connection is { } connection && connection.Conditions.IsHealthy &&
            connection.Conditions.HealthySince + History.Plan.LeaseDuration.Ticks < period.GrantedAt
            ? RoundTrip
            : History.Plan.LeaseDuration.Ticks;

    private bool IsServerImpairedSince(long since) =>
        History.Plan.Faults.Any(f => f.AffectsStore && f.Duration > 0 && f.At <= Now && f.EndsAt >= since);

    /// <summary>
    /// The latest time at which the old leader must step down after the store lost acknowledged state.
    /// </summary>
    private long LatestStepDown(LeadershipPeriod older, long succeededAt, long lostAt, bool notified)
    {
        var trust = History.Plan.LeaseDuration - (History.Plan.Margin ?? History.Plan.LeaseDuration / 10);
        var trustWindowEnd = lostAt + older.Host.Clock.InTrueTime(trust.Ticks);
        var connection = older.Node.Connection!;
        // A delayed message blocks later messages on its connection for at most one lease duration.
        var isUp = connection.IsConnected && connection.Conditions.IsHealthy &&
            connection.Conditions.HealthySince + History.Plan.LeaseDuration.Ticks < lostAt &&
            older.Host.RunningSince <= lostAt &&
            (notified || connection.ConnectedSince + History.Plan.LeaseDuration.Ticks < lostAt);
        if (!isUp)
            return trustWindowEnd;
        // A leader on a record store finds out with its next renewal, which conflicts and reads the record.
        if (History.Polling is { } polling)
        {
            var from = Math.Max(lostAt, succeededAt);
            var renewPeriod = older.Host.Clock.InTrueTime(History.Plan.LeaseDuration.Ticks / 3);
            return !IsServerImpairedSince(lostAt - History.Plan.LeaseDuration.Ticks)
                ? Math.Min(trustWindowEnd, from + renewPeriod + polling.Write)
                : trustWindowEnd;
        }

        // A leader that is not notified of the store's data loss is notified of the next leader, and then queries the
        // store.
        var notifiedAt = notified
            ? Math.Max(lostAt, connection.ConnectedSince)
            : Math.Max(lostAt, succeededAt) + RoundTrip;
        return Math.Min(trustWindowEnd, notifiedAt + s_maxNotificationDelay);
    }
}
