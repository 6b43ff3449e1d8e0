using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Everything that a ledger holds about one job.</summary>
/// <param name="State">The job's state, or null if it is missing or corrupt.</param>
/// <param name="Runs">The job's most recent runs, oldest first.</param>
/// <param name="Versions">The recent versions of a run-once job that succeeded, oldest first.</param>
internal sealed record JobRecord(JobState? State, IReadOnlyList<PastRun> Runs, IReadOnlyList<string> Versions)
{
    public const int MaxVersions = 50;

    /// <summary>
    /// The suffix of the ledger key that lists a job's succeeded versions. Earlier releases neither overwrite this key
    /// nor mistake its value, an array, for a job's state.
    /// </summary>
    public const string VersionsSuffix = "/versions";

    public bool IsSkipped => State?.State.StartsWith(JobRun.Skipped, StringComparison.Ordinal) == true;

    /// <param name="entries">The ledger's entries below <see cref="JobState.KeyPrefix"/>.</param>
    /// <param name="job">The job's name.</param>
    public static JobRecord From(IReadOnlyDictionary<string, string> entries, string job)
    {
        var key = JobState.KeyPrefix + job;
        var state = entries.TryGetValue(key, out var json) ? JobState.FromJson(json) : null;
        var runs = PastRun.FromJson(entries.GetValueOrDefault(key + PastRun.KeySuffix));
        // A job's state, runs and versions are written under separate keys, and earlier releases write only the first
        // two. Any of them proves that a version succeeded.
        string?[] versions =
        [
            .. ParseVersions(entries.GetValueOrDefault(key + VersionsSuffix)),
            .. runs.Where(run => run.Outcome == JobRun.Done).Select(run => run.Version),
            state?.DoneVersion,
        ];
        return new JobRecord(state, runs, Recent(versions.OfType<string>()));
    }

    /// <summary>The newest <see cref="MaxVersions"/> distinct job versions, oldest first.</summary>
    public static IReadOnlyList<string> Recent(IEnumerable<string> versions) =>
        [.. versions.Reverse().Distinct().Take(MaxVersions).Reverse()];

    public static IReadOnlyList<string> ParseVersions(string? json) =>
        (json is null ? null : UntrustedJson.Parse(json, VersionsJson.Default.IReadOnlyListString)) ?? [];

    public static string ToJson(IReadOnlyList<string> versions) =>
        JsonSerializer.Serialize(versions, VersionsJson.Default.IReadOnlyListString);
}

[JsonSerializable(typeof(IReadOnlyList<string>))]
internal sealed partial class VersionsJson : JsonSerializerContext;
