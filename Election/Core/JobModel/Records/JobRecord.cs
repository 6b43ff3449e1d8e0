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

    /// <summary>Earlier releases leave this key alone, whereas they would drop or misread a field of another.</summary>
    public const string KeyRequestSuffix = "/key-request";

    public static JobRecord None { get; } = new(null, [], []);

    public JobControlRecord Control { get; init; } = JobControlRecord.None;

    /// <summary>The last of the <see cref="KeyRequests"/> that this partition has started, or 0.</summary>
    public long KeyRequest { get; init; }

    public bool IsSkipped => State?.Status == LeaderJobStatus.Skipped;

    /// <summary>Takes the job's name from its ledger key, because the stored state could claim another.</summary>
    public JobState? ForDisplay(string job) => State is null ? null : State with
    {
        Job = UntrustedText.Line(job),
        LastRuns = Runs,
        Deadline = JobDeadline.Of(State with { LastRuns = Runs }),
        IsFailing = State.Status != LeaderJobStatus.Done &&
            (State.Plan?.IsFailing ?? State.Status == LeaderJobStatus.Failed),
        FirstTerm = State.Plan?.FirstTerm ?? 0,
        SucceededVersions = Versions,
        KeyRequest = KeyRequest,
        ActiveRun =
            State is { Status: LeaderJobStatus.Running } or { Plan.RetryAt: not null } ? State.Plan?.Unfinished : null,
        Plan = null,
    };

    public JobRecord WithRun(PastRun run, bool isRetry = false) => this with
    {
        Runs = isRetry && Runs is [.., { HasFailed: true } failed]
            ? [.. Runs.SkipLast(1), run.AsRetryOf(failed)]
            : [.. Runs.Append(run).TakeLast(PastRun.Kept)],
        Versions = run is { HasSucceeded: true, Version: { } version } ? Recent([.. Versions, version]) : Versions,
    };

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
