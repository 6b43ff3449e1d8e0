namespace AspireElection.Tests.Histories;

/// <summary>
/// A leader's trust window, measured by its own clock, ends before its lease expires by the store's clock. This detects
/// the precondition of a split brain even if no other candidate is fast enough to cause one.
/// </summary>
internal sealed class TrustWindowEndsBeforeLease(History history) : Checker(history)
{
    /// <summary>The leadership whose lease the store held at the last check, and when that lease expires.</summary>
    private (LeadershipPeriod LeadershipPeriod, long Until)? _heldLease;

    public override void OnReleased(long token)
    {
        if (_heldLease is var (period, until) && period.Token != token && Now < until &&
            History.Server.RemainingLease(period.Leadership.Term) is null)
            Fail($"the release of term {token} ended the lease of node {period.Node.Index} in term {period.Token}");
    }

    public override void Check()
    {
        _heldLease = null;
        foreach (var node in History.Nodes)
        {
            if (node.CurrentPeriod is not { } period ||
                History.Server.RemainingLease(period.Leadership.Term) is not { } lease)
                continue;
            _heldLease = (period, Now + lease);
            var (end, now) = (period.Leadership.EndDueAt, period.Host.Clock.GetTimestamp());
            if (end > now && period.Host.Clock.InTrueTime(end - now) is var trust && trust > lease)
                Fail(
                    $"the trust window of node {node.Index} in term {period.Token} ends in {trust / 1e4:0.0} ms, " +
                    $"but its lease expires in {lease / 1e4:0.0} ms");
        }
    }
}
