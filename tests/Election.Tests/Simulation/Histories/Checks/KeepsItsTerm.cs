namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// One unanswered request does not cost the leader its term, because each renewal times out within the renew period and
/// is retried. A leadership must not expire after a fault-free interval longer than that.
/// </summary>
internal sealed class KeepsItsTerm(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(15).Ticks;

    public override void Ended(Reign reign)
    {
        if (reign.Leadership.EndedBecause is not LossReason.Expired || reign.Node.Host != reign.Host || reign.Node.Connection is not { IsUp: true } connection)
            return;
        // Allow for one renewal that was sent before the last fault ended, plus a quarter period until the retry.
        var attempts = reign.Host.Clock.InTrueTime(History.Plan.Lease.Ticks * 5 / 12) + 4 * History.Plan.UsualDelay + s_slack;
        // On connections that retransmit, a lost message delays the later ones (head-of-line blocking).
        var heldUp = History.Plan.Kind == StoreKind.Lease ? 0 : History.Plan.Lease.Ticks;
        var since = Now - attempts;
        if (connection.Weather.IsFair && connection.Weather.FairSince <= since - heldUp && connection.ConnectedSince <= since - heldUp && reign.Host.RunsSince <= since &&
            reign.BeganAt <= since && History.StoreCalmSince is { } calm && calm <= since - heldUp && History.GrantedAt.TryGetValue(reign.Token, out var granted) &&
            !History.Breaks.Exists(b => b.At >= granted))
        {
            Fail($"node {reign.Node.Index} let term {reign.Token} expire, although no fault prevented a renewal in the last {attempts / 1e4:0} ms");
        }
    }
}
