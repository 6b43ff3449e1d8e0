using AspireElection.Stores.Records;

namespace AspireElection.Tests.Histories;

/// <summary>
/// A record server enforces nothing but versions, so its clients must. They replace another node's lease only after it
/// has expired, use a token above all that they have seen, and never release a lease under which a node still leads.
/// </summary>
internal sealed class LeaseRecordIsRespected(History history, RecordChanges changes) : Checker(history)
{
    public override void OnLeaseRecordChanging(RecordWrite write, LeaseContent before)
    {
        if (write.Lease is not { Term: { } term } after)
            return;
        var node = write.Host.Node;
        if (term.Released && before.Term is { Released: false } released &&
            History.Nodes.FirstOrDefault(n => n.CurrentPeriod?.Leadership is { IsTrusted: true } held &&
                held.Token == released.Token && held.Term.Candidate.NodeId == released.NodeId) is { } leader)
            Fail($"node {node} released term {released.Token}, in which node {leader.Index} still leads");
        if (!RecordAdapter.IsAcquisition(before, after))
            return;
        if (write.SeenTokens.Append(before.Term?.Token ?? 0).Max() is var highest && term.Token <= highest)
            Fail($"node {node} acquired the lease with token {term.Token} after it had seen token {highest}");
        var expiresAt = changes.ExtendedAt + write.Host.Clock.InTrueTime(History.Plan.LeaseDuration.Ticks);
        if (before.Term is { Released: false } last && last.Incarnation != term.Incarnation && Now < expiresAt)
            Fail($"node {node} replaced term {last.Token} {(expiresAt - Now) / 1e4:0.0} ms before its lease expired");
    }
}
