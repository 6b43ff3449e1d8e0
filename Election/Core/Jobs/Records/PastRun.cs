using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Describes a past run of a job.</summary>
public sealed record PastRun
{
    /// <summary>The number of runs that are retained per job.</summary>
    public const int Kept = 20;

    /// <summary>
    /// The maximum length of <see cref="Error"/>, in characters. <see cref="JobState.LastError"/> keeps more of the
    /// latest error.
    /// </summary>
    public const int MaxErrorLength = 300;

    /// <summary>The previous name of <see cref="MaxErrorLength"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public const int LongestError = MaxErrorLength;

    /// <summary>Appended to the ledger key of the job's state to form the key of its runs.</summary>
    internal const string KeySuffix = "/runs";

    internal const string Interrupted = "interrupted";

    /// <summary>Gets the start time of the job's run, by the wall clock of its node.</summary>
    public required DateTimeOffset Started { get; init; }

    /// <summary>Gets the ID of the node that ran the job.</summary>
    public required string Node { get; init; }

    /// <summary>Gets the term in which the job ran.</summary>
    public required long Term { get; init; }

    /// <summary>
    /// Gets the version of a run-once job. The value is null for other jobs, or if the leader did not record it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Version { get; init; }

    /// <summary>
    /// Gets the outcome: <c>done</c>, <c>failed</c>, <c>interrupted</c> (the leader was stopped, killed or
    /// disconnected) or <c>stopped</c> (a service that ended with its leadership).
    /// </summary>
    public required string Outcome { get; init; }

    /// <summary>Gets the duration in milliseconds, or null if the node stopped before recording it.</summary>
    public double? DurationMs { get; init; }

    /// <summary>
    /// Gets the error message, truncated to <see cref="MaxErrorLength"/> characters, or null if the run did not fail.
    /// </summary>
    public string? Error { get; init; }

    internal bool HasSucceeded => Outcome == "done";

    /// <summary>When the run ended, or null if its stored times are implausible.</summary>
    internal DateTimeOffset? Ended =>
        JobState.NullIfImplausible(Started)?.AddMilliseconds(DurationMs is > 0 and < 1e12 ? DurationMs.Value : 0);

    internal bool HasFailed => Outcome == "failed";

    internal static string ToJson(IReadOnlyList<PastRun> runs) =>
        JsonSerializer.Serialize(runs, PastRunsJson.Default.IReadOnlyListPastRun);

    /// <summary>
    /// Parses a job's past runs, or returns an empty list if they are corrupt. At worst, the job then runs again.
    /// </summary>
    internal static IReadOnlyList<PastRun> FromJson(string? json)
    {
        var runs = json is null ? null : UntrustedJson.Parse(json, PastRunsJson.Default.IReadOnlyListPastRun);
        return
        [
            .. (runs ?? []).TakeLast(Kept).Where(r => r is { Node: not null, Outcome: not null }).Select(r => r with
            {
                Node = UntrustedText.Line(r.Node),
                Outcome = UntrustedText.Line(r.Outcome),
                Error = UntrustedText.Line(r.Error, MaxErrorLength),
            }),
        ];
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<PastRun>))]
internal sealed partial class PastRunsJson : JsonSerializerContext;
