namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A leader that an operator forced to resign does not campaign for one lease duration, provided that another node
/// acquired the lease before the election could be considered vacant.
/// </summary>
internal sealed class ResignedStandsBack(History history) : Checker(history)
{
    private Reign? _resigned;
    private Reign? _next;

    /// <summary>
    /// The time since which no fault may have occurred. It includes a request timeout, because a node does not see the
    /// leader until a read with a lost response has timed out.
    /// </summary>
    private long Settled => Now - 4 * History.Plan.Lease.Ticks - TimeSpan.FromSeconds(6).Ticks;

    public override void Ended(Reign reign)
    {
        if (reign == _next)
            _resigned = null;
        if (reign.Leadership.EndedBecause is not LossReason.Resigned || !reign.Host.IsAlive)
            return;
        _next = null;
        _resigned = IsCalm() && reign.Node.StartedAt <= Settled ? reign : null;
    }

    public override void Began(Reign reign)
    {
        if (_resigned is not { EndedAt: { } ended } resigned || _next is not null)
            return;
        // Nodes that are notified late see the lease as free for longer.
        var quick = resigned.Host.Clock.InTrueTime(History.Plan.Lease.Ticks / 10) - 4 * History.Plan.UsualDelay;
        if (reign.Node != resigned.Node && Now - ended < quick && reign.Node.StartedAt <= Settled)
            _next = reign;
        else
            _resigned = null;
    }

    public override void Sent(int node, string what)
    {
        if (what is not ("acquire" or "acquire the lease" or "enter the queue" or "grant a lease") || _resigned is not { EndedAt: { } ended } resigned ||
            resigned.Node.Index != node || _next is null || resigned.Node.Host != resigned.Host || !IsCalm())
        {
            return;
        }

        if (Now - ended < resigned.Host.Clock.InTrueTime(History.Plan.Lease.Ticks) * 9 / 10)
            Fail($"node {node} campaigned again {(Now - ended) / 1e4:0} ms after an operator forced it to resign");
        _resigned = null;
    }

    private bool IsCalm() => History.CalmSince is { } calm && calm <= Settled;
}
