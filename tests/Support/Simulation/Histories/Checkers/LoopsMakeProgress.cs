namespace AspireElection.Tests.Histories;

/// <summary>
/// A candidate's background loops keep iterating while its process runs, however its store and its leader work behave.
/// </summary>
internal sealed class LoopsMakeProgress(History history) : Checker(history)
{
    private long _nextCheckAt;

    public override void Check()
    {
        if (Now < _nextCheckAt)
            return;
        var lease = History.Plan.LeaseDuration;
        _nextCheckAt = Now + lease.Ticks;
        var limit = lease * 4 + TimeSpan.FromSeconds(3) + History.Plan.DrainLimit;
        foreach (var node in History.Nodes)
        {
            if (node is { IsParticipating: true, Host: { IsRunning: true } host } &&
                Now - Math.Max(host.RunningSince, node.StartedAt) > limit.Ticks * 2 &&
                node.Candidate!.TimeSinceLastLoop > limit)
                Fail($"the loops of node {node.Index} have been stalled for {node.Candidate.TimeSinceLastLoop}");
        }
    }
}
