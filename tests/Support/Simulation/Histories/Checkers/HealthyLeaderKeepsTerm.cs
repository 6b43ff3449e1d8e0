namespace AspireElection.Tests.Histories;

/// <summary>
/// One unanswered request does not cost the leader its term, because each renewal times out within the renew period and
/// is retried. A leadership must not expire after a fault-free interval longer than that.
/// </summary>
internal sealed class HealthyLeaderKeepsTerm(History history) : Checker(history)
{
    private const int FileOperationsPerRenewal = 5;

    private static readonly long s_slack = TimeSpan.FromMilliseconds(15).Ticks;

    public override void OnLeadershipEnded(LeadershipPeriod period)
    {
        if (period.Leadership.EndedBecause is not LossReason.Expired || period.Node.Host != period.Host ||
            period.Node.Connection is not { IsUp: true } connection)
            return;
        // A full thread pool is no excuse for a term that backup renewals protect. A resignation ends them.
        var isProtected = period.Loop is not { IsResigning: true } && HasTimeForLateRenewal(period.Host);
        if (!isProtected && WasPoolFullSince(Now - period.Host.Clock.InTrueTime(History.Plan.LeaseDuration.Ticks)))
            return;
        // Allow for one renewal that was sent before the last fault ended, plus a quarter of the renew period until the
        // retry.
        var retryWindow = period.Host.Clock.InTrueTime(History.Plan.LeaseDuration.Ticks * 5 / 12) +
            4 * History.Plan.BaseLatency + s_slack + (History.Polling?.Write ?? 0);
        // On connections that retransmit, a lost message delays the later ones (head-of-line blocking).
        var blockingDelay = connection.Conditions.Retransmits ? History.Plan.LeaseDuration.Ticks : 0;
        var since = Now - retryWindow;
        if (connection.Conditions.IsHealthy && connection.Conditions.HealthySince <= since - blockingDelay &&
            connection.ConnectedSince <= since - blockingDelay && period.Host.RunningSince <= since &&
            period.StartedAt <= since && History.StoreFaultFreeSince is { } faultFreeSince &&
            faultFreeSince <= since - blockingDelay && History.GrantedAt.TryGetValue(period.Token, out var granted) &&
            !History.StateLosses.Exists(b => b.At >= granted))
        {
            Fail(
                $"node {period.Node.Index} let term {period.Token} expire, " +
                $"although no fault prevented a renewal in the last {retryWindow / 1e4:0} ms");
        }
    }

    /// <summary>
    /// A full pool can delay a renewal for half of the time that it has. The rest is too short only for files, and only
    /// with the shortest lease, the widest margin and the highest latency.
    /// </summary>
    private bool HasTimeForLateRenewal(Host host)
    {
        if (History.Plan is not { Kind: StoreKind.Folder, Margin: { } margin } plan)
            return true;

        var slowestRoundTrip = plan.BaseLatency * 5 / 2;
        var timeForRenewal = host.Clock.InTrueTime((plan.LeaseDuration - margin).Ticks / 2);
        return FileOperationsPerRenewal * slowestRoundTrip <= timeForRenewal / 2;
    }

    private bool WasPoolFullSince(long time) =>
        History.Plan.Faults.Any(fault => fault.Kind == FaultKind.BusyPool && fault.At <= Now && fault.EndsAt >= time);
}
