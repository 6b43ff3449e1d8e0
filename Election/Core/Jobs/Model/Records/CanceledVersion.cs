using System.Text.Json;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>A version of a run-once job that an operator has canceled.</summary>
/// <param name="Version">The version.</param>
/// <param name="Request">The last run request that had started by then. A later one lifts the cancellation.</param>
internal sealed record CanceledVersion(string Version, long Request)
{
    /// <summary>The key is separate, because every release reads the list of versions as successes.</summary>
    public const string KeySuffix = "/canceled";

    private const int Kept = 10;

    public static bool Contains(IReadOnlyList<CanceledVersion>? versions, string? version) =>
        versions?.Any(canceled => canceled.Version == version) == true;

    public static IReadOnlyList<CanceledVersion> Add(IReadOnlyList<CanceledVersion>? versions, CanceledVersion added) =>
        [.. (versions ?? []).Where(other => other.Version != added.Version).Append(added).TakeLast(Kept)];

    /// <summary>Returns the versions that are still canceled, or null if none ever was.</summary>
    /// <param name="state">The job's state, whose copy applies unless an earlier release has dropped it.</param>
    /// <param name="json">The value of the separate key, or null.</param>
    public static IReadOnlyList<CanceledVersion>? Read(JobState? state, string? json)
    {
        var versions = state?.Plan?.CanceledVersions;
        if (json is not null)
            versions ??= UntrustedJson.Parse(json, RunRecordsJson.Default.IReadOnlyListCanceledVersion);

        var started = state?.RunRequest ?? 0;
        versions = versions?.Where(canceled => canceled?.Version is not null && canceled.Request >= started).ToList();
        // An earlier release records a cancellation only in the current run.
        return state?.Plan?.Current is { DroppedAs: PastRun.Canceled, Version: { } version }
            ? Add(versions, new(version, started))
            : versions;
    }

    public static string ToJson(IReadOnlyList<CanceledVersion> versions) =>
        JsonSerializer.Serialize(versions, RunRecordsJson.Default.IReadOnlyListCanceledVersion);
}
