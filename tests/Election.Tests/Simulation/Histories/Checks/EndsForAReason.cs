namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// No leadership ends without cause: it is lost only if the store no longer holds its lease, and it is preempted only
/// if a candidate with a higher priority may be campaigning.
/// </summary>
internal sealed class EndsForAReason(History history) : Checker(history)
{
    public override void Ended(Reign reign)
    {
        switch (reign.Leadership.EndedBecause)
        {
            // Sessions are exempt: a session that its client abandoned keeps its locks until the server notices.
            case LossReason.Lost when History.Plan.Kind != StoreKind.Session && History.Server.LeaseLeft(reign.Leadership.Term) is { } left:
                Fail($"node {reign.Node.Index} reported term {reign.Token} as lost, but its lease was valid for another {left / 1e4:0.0} ms");
                break;
            case LossReason.Preempted when Lowest(reign.Node) >= History.Nodes.Where(n => n != reign.Node).Max(Highest):
                Fail($"node {reign.Node.Index} yielded term {reign.Token}, but no candidate has a higher priority");
                break;
        }
    }

    private int Lowest(Node node) => Priorities(node).Min();

    private int Highest(Node node) => Priorities(node).Max();

    private IEnumerable<int> Priorities(Node node) => History.Plan.Faults
        .Where(f => f.Kind == FaultKind.Priority && f.Hits(node.Index)).Select(f => (int)f.Amount).Prepend(node.Plan.Priority);
}
