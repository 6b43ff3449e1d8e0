namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// At any instant of true time, at most one node considers itself the leader. If the store lost acknowledged state, the
/// old leader may overlap with the new one until it is notified, and at most until its trust window ends. The exemption
/// does not apply if the new leader knew that the old term was still live.
/// </summary>
internal sealed class OneLeader(History history) : Checker(history)
{
    /// <summary>The guaranteed notification delay on a healthy connection.</summary>
    private static readonly long s_untilTold = TimeSpan.FromMilliseconds(50).Ticks;

    public override void Look()
    {
        Reign? one = null;
        foreach (var node in History.Nodes)
        {
            if (node.Reign is not { } reign || !reign.Host.Runs)
                continue;
            if (one is not null && !IsExcused(one, reign))
            {
                Fail($"two leaders: node {one.Node.Index} in term {one.Token} and node {reign.Node.Index} in term {reign.Token}");
                return;
            }

            one = reign;
        }
    }

    private bool IsExcused(Reign one, Reign other)
    {
        var (old, young) = one.GrantedAt < other.GrantedAt ? (one, other) : (other, one);
        // Even after a data loss, a candidate that knows of a live term must not acquire the lease.
        if (History.KnewOf.GetValueOrDefault(young.Token)?.Contains(old.Token) == true || History.Told.Exists(
            t => t.Host == young.Host && t.Term == old.Token && t.Until > young.GrantedAt + s_untilTold && t.At + UnderWay(young) < young.GrantedAt))
        {
            return false;
        }

        foreach (var (at, told) in History.Plan.WaitsForExpiry ? History.DataLosses : History.Breaks)
        {
            // A term whose file was created before the folder was emptied may be granted afterwards.
            if (at >= old.GrantedAt - (History.Plan.Kind == StoreKind.Folder ? RoundTrip : 0) && Now <= BelievesUntil(old, young.GrantedAt, at, told))
                return true;
        }

        return false;
    }

    /// <summary>
    /// The time for a notification, a request and its response. In the file store, each takes several operations.
    /// </summary>
    private long RoundTrip => History.Plan.UsualDelay * (History.Plan.Kind == StoreKind.Folder ? 20 : 4);

    /// <summary>
    /// How long an acquire request can be in flight that was sent before its sender learned of the live term.
    /// </summary>
    private long UnderWay(Reign reign) => reign.Node.Connection is { } connection && connection.Weather.IsFair && connection.Weather.FairSince + History.Plan.Lease.Ticks < reign.GrantedAt
        ? RoundTrip
        : History.Plan.Lease.Ticks;

    /// <summary>
    /// The latest time at which the old leader must step down after the store lost acknowledged state.
    /// </summary>
    private long BelievesUntil(Reign old, long succeededAt, long brokenAt, bool told)
    {
        var trust = History.Plan.Lease - (History.Plan.Margin ?? History.Plan.Lease / 10);
        var endOfTrust = brokenAt + old.Host.Clock.InTrueTime(trust.Ticks);
        var connection = old.Node.Connection!;
        // A delayed message blocks the later ones for at most one lease duration.
        var isUp = connection.IsConnected && connection.Weather.IsFair && connection.Weather.FairSince + History.Plan.Lease.Ticks < brokenAt &&
            old.Host.RunsSince <= brokenAt && (told || connection.ConnectedSince + History.Plan.Lease.Ticks < brokenAt);
        if (!isUp)
            return endOfTrust;
        // A leader that is not notified of the loss itself is notified of the next leader, and then queries the store.
        var heard = told ? Math.Max(brokenAt, connection.ConnectedSince) : Math.Max(brokenAt, succeededAt) + RoundTrip;
        return Math.Min(endOfTrust, heard + s_untilTold);
    }
}
