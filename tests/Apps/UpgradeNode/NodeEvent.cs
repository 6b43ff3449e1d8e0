using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.UpgradeNode;

[JsonConverter(typeof(JsonStringEnumConverter<NodeEventKind>))]
internal enum NodeEventKind
{
    /// <summary>The work of a leader or of a partition's owner has begun.</summary>
    Began,
    Ended,
    CheckpointRead,
    CheckpointWritten,

    /// <summary>A job has run. The value is the key of its partition, if it has one.</summary>
    JobRan,

    /// <summary>A command has succeeded. The value is its result.</summary>
    Completed,

    /// <summary>A command has failed. The value is the exception.</summary>
    Failed,
}

/// <summary>A line of a node's standard output.</summary>
internal sealed record NodeEvent
{
    public NodeEvent()
    {
    }

    public NodeEvent(NodeEventKind kind, string subject, Term? term, string? value = null) =>
        (Kind, Subject, Node, Token, Value) = (kind, subject, term?.Candidate.NodeId, term?.Token ?? 0, value);

    public NodeEventKind Kind { get; init; }

    /// <summary>The election, the key of a partition, the job or the command.</summary>
    public string Subject { get; init; } = "";

    public string? Node { get; init; }

    public long Token { get; init; }

    public string? Value { get; init; }

    /// <summary>On Linux, all processes share this monotonic clock, so it orders the events of all nodes.</summary>
    public long Timestamp { get; init; } = Stopwatch.GetTimestamp();

    public static NodeEvent Parse(string line) => JsonSerializer.Deserialize<NodeEvent>(line)!;

    public void Print() => Console.WriteLine(JsonSerializer.Serialize(this));
}
