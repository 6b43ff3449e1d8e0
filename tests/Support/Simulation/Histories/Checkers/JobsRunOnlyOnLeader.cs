namespace AspireElection.Tests.Histories;

/// <summary>
/// A job starts only while its node leads, and never runs on two nodes that are both within their trust window. No work
/// starts in a term in which its node never led, such as a term whose grant arrived too late.
/// </summary>
internal sealed class JobsRunOnlyOnLeader(History history) : Checker(history)
{
    public override void OnWorkStarted(WorkRun run)
    {
        // A leadership that the store revoked at the instant of its grant is never observed by the simulation, so it is
        // exempt from this check.
        if (run.Leadership.EndedBecause != LossReason.Lost &&
            !History.Periods.Exists(r => r.Leadership == run.Leadership))
            Fail(
                $"{run.Name} started on node {run.Node.Index} in term {run.Leadership.Token}, " +
                "in which that node never led");
        if (run.Name == LeaderWork.Writer)
            return;
        if (!run.Leadership.IsTrusted)
            Fail($"{run.Name} started on node {run.Node.Index} after term {run.Leadership.Token} ended");
        foreach (var other in History.Nodes.Where(n =>
            n != run.Node && n.Work is not null && n.Host is { IsRunning: true }))
        {
            if (other.Work!.Running.FirstOrDefault(r => r.Name == run.Name && r.Leadership.IsTrusted)
                is { } duplicate &&
                !History.IsOverlapAllowed(duplicate.Leadership, run.Leadership))
                Fail(
                    $"{run.Name} is running on node {other.Index} in term {duplicate.Leadership.Token} and on node " +
                    $"{run.Node.Index} in term {run.Leadership.Token}");
        }
    }
}
