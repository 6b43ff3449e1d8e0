namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// A node does not lead again while work from its previous term is running, unless that work has used up its time
/// limit. A job never runs twice concurrently in one process.
/// </summary>
internal sealed class WorkEndsBeforeTheNextTerm(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(20).Ticks;

    public override void Began(Reign reign)
    {
        foreach (var run in reign.Node.Work!.Running)
        {
            var ended = History.Reigns.FirstOrDefault(r => r.Leadership == run.Leadership)?.EndedAt;
            var patience = reign.Host.Clock.InTrueTime((History.Plan.DrainLimit + History.Plan.Lease).Ticks) - s_slack;
            if (run.Leadership != reign.Leadership && ended is { } at && Now - at < patience)
                Fail($"node {reign.Node.Index} leads in term {reign.Token} while {run.What} from term {run.Leadership.Token} is still running");
        }
    }

    public override void Started(WorkRun run)
    {
        if (run.Node.Work!.Running.Any(other => other != run && other.What == run.What && run.What != LeaderWork.Writer))
            Fail($"{run.What} is running twice concurrently on node {run.Node.Index}");
    }
}
