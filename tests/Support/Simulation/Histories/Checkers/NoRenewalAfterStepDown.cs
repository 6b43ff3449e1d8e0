namespace AspireElection.Tests.Histories;

/// <summary>
/// A node never renews a term after it has stepped down, because that would keep a leaderless lease from the other
/// candidates for another lease duration. Checked for stores that send each renewal as a separate request when it is
/// called.
/// </summary>
internal sealed class NoRenewalAfterStepDown(History history) : Checker(history)
{
    public override void OnRequestSent(int node, string operation)
    {
        // The etcd client retries unanswered requests by itself, so it may send a renewal after the leader has stepped
        // down.
        if (operation == "renew" && History.Plan.Kind != StoreKind.Queue &&
            History.Nodes[node] is { Candidate: { IsLeader: false } } formerLeader)
            Fail($"node {formerLeader.Index} sent a renewal after its term ended");
    }
}
