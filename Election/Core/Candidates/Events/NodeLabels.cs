using AspireElection.Telemetry;

namespace AspireElection;

/// <summary>
/// Names nodes in log messages. A label is the node ID, followed by the end of the incarnation if more than one process
/// has used that ID, as replicas on one machine do by default. Every node derives the same label for a given process.
/// </summary>
internal sealed class NodeLabels(ElectionContext context)
{
    private const int SuffixLength = 6;

    private volatile IReadOnlyList<Member> _members = [];

    /// <summary>Is set once another process was observed with this node's ID, and stays set.</summary>
    private string? _ownLabel;

    public string Own => Volatile.Read(ref _ownLabel) ?? Self.NodeId;

    private CandidateId Self => context.Node.Id;

    public void OnMembersUpdated(IReadOnlyList<Member> members)
    {
        _members = members;
        if (HasDuplicate(Self))
            QualifyOwnLabel();
    }

    public string Of(Leader leader)
    {
        var id = new CandidateId(leader.NodeId, leader.Incarnation);
        if (id == Self)
            return Own;
        if (id.NodeId != Self.NodeId)
            return HasDuplicate(id) ? Qualify(id) : id.NodeId;
        QualifyOwnLabel();
        return Qualify(id);
    }

    /// <summary>Returns the node ID with the end of the incarnation, such as <c>vm#1a2b3c</c>.</summary>
    public static string Qualify(CandidateId id) =>
        id.Incarnation.Length == 0
            ? id.NodeId
            : $"{id.NodeId}#{id.Incarnation[^Math.Min(SuffixLength, id.Incarnation.Length)..]}";

    /// <summary>Uses an index instead of an enumerator, because every heartbeat calls it.</summary>
    private bool HasDuplicate(CandidateId id)
    {
        var members = _members;
        for (var i = 0; i < members.Count; i++)
        {
            if (members[i].Id.NodeId == id.NodeId && members[i].Id != id)
                return true;
        }

        return false;
    }

    /// <summary>Logs the new label, so that a reader can connect it to this process's earlier messages.</summary>
    private void QualifyOwnLabel()
    {
        if (Volatile.Read(ref _ownLabel) is not null)
            return;
        var label = Qualify(Self);
        if (Interlocked.CompareExchange(ref _ownLabel, label, null) is null)
            ElectionLog.NodeIdShared(context.Logger, context.Election, Self.NodeId, label);
    }
}
