using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Jobs;

namespace AspireElection.AspNetCore.Admin;

/// <summary>A job in the response to the admin API's <c>GET /{election}/jobs</c>.</summary>
internal sealed record AdminJob(
    string Job,
    string Schedule,
    string Status,
    bool IsPaused,
    double? Progress,
    DateTimeOffset? NextRun,
    DateTimeOffset? LastRun,
    string? LastNode,
    double? LastDurationMs,
    string? LastError,
    long Runs,
    int Interrupted,
    DateTimeOffset? LastSuccess,
    IReadOnlyList<PastRun> LastRuns,
    IReadOnlyList<PastRun> UnfinishedRuns,
    long UnfinishedCount,
    long OwedCount,
    PartitionSummary? Partitions)
{
    public static AdminJob From(JobState state) => new(
        state.Job, state.Schedule, state.Status.ToString().ToLowerInvariant(), state.IsPaused, state.Progress,
        state.NextRun, state.LastRun, state.LastNode, state.LastDurationMs, state.LastError, state.Runs,
        state.Interrupted, state.LastSuccess, state.LastRuns, state.UnfinishedRuns, state.UnfinishedCount,
        state.OwedCount, state.Partitions);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(AdminJob[]))]
[JsonSerializable(typeof(IAsyncEnumerable<UnfinishedOccurrence>))]
internal sealed partial class AdminJson : JsonSerializerContext;
