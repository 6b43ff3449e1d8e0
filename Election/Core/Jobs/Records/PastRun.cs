using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>A run of a job that is over.</summary>
public sealed record PastRun
{
    /// <summary>How many are kept of each job.</summary>
    public const int Kept = 20;

    /// <summary>How many characters of an error are kept: the whole one is the job's last error.</summary>
    public const int LongestError = 300;

    /// <summary>What follows the name of the job's state in the ledger.</summary>
    internal const string KeySuffix = "/runs";

    /// <summary>When it started, by the wall clock of its node.</summary>
    public required DateTimeOffset Started { get; init; }

    /// <summary>Its node.</summary>
    public required string Node { get; init; }

    /// <summary>Its term.</summary>
    public required long Term { get; init; }

    /// <summary>The version of a job that runs once; null for other jobs, and where its leader did not write it down.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Version { get; init; }

    /// <summary><c>done</c>, <c>failed</c>, <c>interrupted</c> when its leader was stopped, killed or cut off, or <c>stopped</c> for a service that ended with its leadership.</summary>
    public required string Outcome { get; init; }

    /// <summary>How long it took, in milliseconds; null when its node did not live to say so.</summary>
    public double? DurationMs { get; init; }

    /// <summary>Its error, cut after <see cref="LongestError"/> characters; null when it did not fail.</summary>
    public string? Error { get; init; }

    internal static string ToJson(IReadOnlyList<PastRun> runs) => JsonSerializer.Serialize(runs, PastRunsJson.Default.IReadOnlyListPastRun);

    /// <summary>None for what cannot be read: at worst a job runs again.</summary>
    internal static IReadOnlyList<PastRun> FromJson(string? json)
    {
        var runs = json is null ? null : ForeignJson.Parse(json, PastRunsJson.Default.IReadOnlyListPastRun);
        return
        [
            .. (runs ?? []).TakeLast(Kept).Where(r => r is { Node: not null, Outcome: not null }).Select(r => r with
            {
                Node = ForeignText.Line(r.Node),
                Outcome = ForeignText.Line(r.Outcome),
                Error = ForeignText.Line(r.Error, LongestError),
            }),
        ];
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<PastRun>))]
internal sealed partial class PastRunsJson : JsonSerializerContext;
