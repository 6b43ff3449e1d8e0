namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// The loops of a candidate keep iterating while its process runs, regardless of its store and its work.
/// </summary>
internal sealed class LoopsTurn(History history) : Checker(history)
{
    private long _nextLook;

    public override void Look()
    {
        if (Now < _nextLook)
            return;
        var lease = History.Plan.Lease;
        _nextLook = Now + lease.Ticks;
        var limit = lease * 4 + TimeSpan.FromSeconds(3) + History.Plan.DrainLimit;
        foreach (var node in History.Nodes)
        {
            if (node is { TakesPart: true, Host: { Runs: true } host } && Now - Math.Max(host.RunsSince, node.StartedAt) > limit.Ticks * 2 && node.Candidate!.LoopSilence > limit)
                Fail($"the loops of node {node.Index} have been stalled for {node.Candidate.LoopSilence}");
        }
    }
}
