using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>The members that an admin can select as the target of a failover test.</summary>
internal static class FailoverTestTargets
{
    private const int MaxListed = 200;

    /// <summary>Lists the members, except the processes that have restarted since.</summary>
    public static IEnumerable<Member> List(MonitorSnapshot snapshot)
    {
        var nodes = snapshot.Members.ToLookup(member => member.Id.NodeId);
        return snapshot.FirstMembers(MaxListed).Where(member => !IsReplaced(member, nodes[member.Id.NodeId]));
    }

    /// <summary>Returns a text that changes with the list, so that an open page knows when to load its forms.</summary>
    public static string Fingerprint(IReadOnlyList<MonitorSnapshot> snapshots) =>
        RunRequest.Hash(string.Join(' ', snapshots.SelectMany(List).Select(member => member.Id)));

    /// <summary>
    /// Returns the member with the form's value, or the newest process of the same node if it has restarted. Returns
    /// null if the node has left.
    /// </summary>
    public static Member? Find(MonitorSnapshot snapshot, string? value)
    {
        var node = value?[..Math.Max(value.LastIndexOf('#'), 0)];
        var processes = snapshot.Members.Where(member => member.Id.NodeId == node).ToList();
        return processes.Find(member => member.Id.ToString() == value && !IsReplaced(member, processes))
            ?? processes.MaxBy(member => member.Joined);
    }

    /// <summary>
    /// Returns the selected member, or the leader if none is selected. Returns null if that member has left or there is
    /// no leader.
    /// </summary>
    public static FailoverTestTarget? Find(CommandSubmission submission, MonitorSnapshot snapshot)
    {
        if (submission.Node is { } selected)
        {
            var member = snapshot.Members.FirstOrDefault(m => m.Id == selected);
            return member is null ? null : new(selected, member.Address);
        }

        return snapshot.Leader is { } leader ? new(new(leader.NodeId, leader.Incarnation), leader.Address) : null;
    }

    /// <summary>Two live processes can share a node ID, but then each has a heartbeat after the other joined.</summary>
    private static bool IsReplaced(Member member, IEnumerable<Member> processes) =>
        processes.Any(other => other.Id != member.Id && other.Joined > member.LastHeartbeat);
}

/// <summary>The process that a failover test applies to, and the address that it has announced.</summary>
internal sealed record FailoverTestTarget(CandidateId Id, string? Address);
