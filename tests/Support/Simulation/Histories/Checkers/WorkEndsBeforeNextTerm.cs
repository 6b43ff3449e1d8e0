namespace AspireElection.Tests.Histories;

/// <summary>
/// A node does not lead again while work from its previous term is running, unless that work has used up its time
/// limit. A job never runs twice concurrently in one process.
/// </summary>
internal sealed class WorkEndsBeforeNextTerm(History history) : Checker(history)
{
    private static readonly long s_slack = TimeSpan.FromMilliseconds(20).Ticks;

    public override void OnLeadershipStarted(LeadershipPeriod period)
    {
        foreach (var run in period.Node.Work!.Running)
        {
            var ended = History.Periods.FirstOrDefault(r => r.Leadership == run.Leadership)?.EndedAt;
            var timeLimit =
                period.Host.Clock.InTrueTime((History.Plan.DrainLimit + History.Plan.LeaseDuration).Ticks) - s_slack;
            if (run.Leadership != period.Leadership && ended is { } at && Now - at < timeLimit)
                Fail(
                    $"node {period.Node.Index} leads in term {period.Token} while {run.Name} from term " +
                    $"{run.Leadership.Token} is still running");
        }
    }

    public override void OnWorkStarted(WorkRun run)
    {
        if (run.Node.Work!.Running.Any(other =>
            other != run && other.Name == run.Name && run.Name != LeaderWork.Writer))
            Fail($"{run.Name} is running twice concurrently on node {run.Node.Index}");
    }
}
