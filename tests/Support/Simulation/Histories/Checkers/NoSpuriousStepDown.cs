namespace AspireElection.Tests.Histories;

/// <summary>
/// No leadership ends without cause: it is lost only if the store no longer holds its lease, and it is preempted only
/// if a candidate with a higher priority may be campaigning.
/// </summary>
internal sealed class NoSpuriousStepDown(History history) : Checker(history)
{
    public override void OnLeadershipEnded(LeadershipPeriod period)
    {
        switch (period.Leadership.EndedBecause)
        {
            // Session-based stores are exempt from this check: a session that its client abandoned keeps its locks
            // until the server notices.
            case LossReason.Lost
                when History.Plan.Kind != StoreKind.Session &&
                    History.Server.RemainingLease(period.Leadership.Term) is { } left:
                Fail(
                    $"node {period.Node.Index} reported term {period.Token} as lost, " +
                    $"but its lease was valid for another {left / 1e4:0.0} ms");
                break;
            case LossReason.Preempted
                when MinPriority(period.Node) >= History.Nodes.Where(n => n != period.Node).Max(MaxPriority):
                Fail($"node {period.Node.Index} yielded term {period.Token}, but no candidate has a higher priority");
                break;
        }
    }

    private int MinPriority(Node node) => Priorities(node).Min();

    private int MaxPriority(Node node) => Priorities(node).Max();

    private IEnumerable<int> Priorities(Node node) => History.Plan.Faults
        .Where(f => f.Kind == FaultKind.Priority && f.Affects(node.Index)).Select(f => (int)f.Amount)
            .Prepend(node.Plan.Priority);
}
