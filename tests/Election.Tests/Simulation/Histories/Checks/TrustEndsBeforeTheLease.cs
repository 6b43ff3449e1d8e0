namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A leader's trust window, measured by its own clock, ends before its lease expires by the store's clock. This detects
/// the precondition of a split brain even if no other candidate is fast enough to cause one.
/// </summary>
internal sealed class TrustEndsBeforeTheLease(History history) : Checker(history)
{
    /// <summary>The leadership whose lease the store held at the last check, and when that lease expires.</summary>
    private (Reign Reign, long Until)? _kept;

    public override void Released(long token)
    {
        if (_kept is var (reign, until) && reign.Token != token && Now < until && History.Server.LeaseLeft(reign.Leadership.Term) is null)
            Fail($"the release of term {token} ended the lease of node {reign.Node.Index} in term {reign.Token}");
    }

    public override void Look()
    {
        _kept = null;
        foreach (var node in History.Nodes)
        {
            if (node.Reign is not { } reign || History.Server.LeaseLeft(reign.Leadership.Term) is not { } lease)
                continue;
            _kept = (reign, Now + lease);
            var (end, now) = (reign.Leadership.EndDueAt, reign.Host.Clock.GetTimestamp());
            if (end > now && reign.Host.Clock.InTrueTime(end - now) is var trust && trust > lease)
                Fail($"the trust window of node {node.Index} in term {reign.Token} ends in {trust / 1e4:0.0} ms, but its lease expires in {lease / 1e4:0.0} ms");
        }
    }
}
