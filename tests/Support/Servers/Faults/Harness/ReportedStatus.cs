using System.Text.Json;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>The status that a node reported for its first election.</summary>
internal sealed record ReportedStatus(bool IsLeader, long Term, string Role, string? LeaderNode, long LeaderTerm)
{
    public static ReportedStatus Parse(byte[] json)
    {
        using var document = JsonDocument.Parse(json);
        var election = document.RootElement[0];
        var leader = election.GetProperty("leader");
        var hasLeader = leader.ValueKind is JsonValueKind.Object;
        return new ReportedStatus(
            election.GetProperty("isLeader").GetBoolean(),
            election.GetProperty("term").GetInt64(),
            election.GetProperty("role").GetString()!,
            hasLeader ? leader.GetProperty("nodeId").GetString() : null,
            hasLeader ? leader.GetProperty("term").GetInt64() : 0);
    }
}
