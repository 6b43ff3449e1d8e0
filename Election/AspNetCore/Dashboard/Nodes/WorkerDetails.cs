using System.Text.Json;

namespace AspireElection.Dashboard.Nodes;

/// <summary>The details that a worker reports about itself in one election, which the store does not have.</summary>
/// <param name="Election">The name of the election.</param>
/// <param name="NodeId">The ID of the responding node.</param>
/// <param name="InstanceId">The process instance of the node, as in its <see cref="CandidateId"/>.</param>
/// <param name="Version">The application version, or null if it is not reported.</param>
/// <param name="RoundTripMs">
/// The round-trip time of the node's last heartbeat to the store in milliseconds, or null if unknown.
/// </param>
/// <param name="LeaderTerm">The term in which the node is the leader, or null if it is not the leader.</param>
internal sealed record WorkerDetails(
    string Election, string NodeId, string InstanceId, string? Version, double? RoundTripMs, long? LeaderTerm)
{
    private const int MaxElections = 1000;
    private const int MaxVersionLength = 40;

    /// <summary>
    /// Whether these worker details are from the expected candidate and not from a process that reused its port.
    /// </summary>
    public bool Matches(string election, CandidateId id) =>
        Election == election && NodeId == id.NodeId && InstanceId == id.InstanceId;

    /// <summary>Parses the response of a worker's <c>/election</c> endpoint.</summary>
    /// <exception cref="JsonException">The response is not an array of elections.</exception>
    public static IReadOnlyList<WorkerDetails> Read(byte[] json)
    {
        using var document = JsonDocument.Parse(json);
        if (document.RootElement.ValueKind != JsonValueKind.Array)
            throw new JsonException("The response is not an array of elections.");
        try
        {
            return [.. document.RootElement.EnumerateArray().Take(MaxElections).Select(From)];
        }
        catch (InvalidOperationException exception)
        {
            // GetString throws this exception for an unpaired surrogate.
            throw new JsonException("The response contains an invalid string.", exception);
        }
    }

    private static WorkerDetails From(JsonElement entry)
    {
        if (entry.ValueKind != JsonValueKind.Object)
            throw new JsonException("An element of the response is not an object.");
        return new(
            Text("election") ?? "",
            Text("nodeId") ?? "",
            Text("instanceId") ?? "",
            Truncate(Text("version")),
            Milliseconds(),
            ReadLeaderTerm());

        string? Text(string name) =>
            entry.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
                ? value.GetString()
                : null;

        long? ReadLeaderTerm() =>
            entry.TryGetProperty("isLeader", out var isLeader) && isLeader.ValueKind == JsonValueKind.True
                && entry.TryGetProperty("term", out var value) && value.ValueKind == JsonValueKind.Number
                && value.TryGetInt64(out var term)
                ? term
                : null;

        double? Milliseconds() =>
            entry.TryGetProperty("storeRoundTripMs", out var value) && value.ValueKind == JsonValueKind.Number
                && value.TryGetDouble(out var ms)
            && double.IsFinite(ms) && ms >= 0 ? ms : null;
    }

    private static string? Truncate(string? version) =>
        version is { Length: > MaxVersionLength } ? version[..MaxVersionLength] + "…" : version;
}
