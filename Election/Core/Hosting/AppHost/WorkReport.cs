using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Hosting;

/// <summary>
/// What a replica reports to its AppHost about the work of one election. Each text is one bounded line. The
/// AspireElection.Aspire package compiles this file too.
/// </summary>
/// <param name="Problems">What this replica knows to be wrong, by job.</param>
/// <param name="Runs">The runs that have ended on this replica since its last report.</param>
internal sealed record WorkReport(IReadOnlyDictionary<string, string> Problems, IReadOnlyList<RunReport> Runs)
{
    public const int MaxRows = 200;

    /// <summary>The work of the whole election, or null if it was not requested or has not been read.</summary>
    public IReadOnlyList<JobReport>? Jobs { get; init; }

    /// <summary>The names of the replica's enabled work. Null before its start, or from an earlier package.</summary>
    public IReadOnlyList<string>? OwnWork { get; init; }

    public string? StoreError { get; init; }

    /// <summary>Why the replica's dependents must wait, or null.</summary>
    public string? PendingMigrations { get; init; }

    public bool AreMigrationsFailing { get; init; }

    public bool IsObserver { get; init; }

    /// <summary>The path of the replica's election page, or null.</summary>
    public string? PagePath { get; init; }

    /// <summary>Returns the problem that a job's row shows, or null. The row adds no further rule.</summary>
    public static string? FindProblem(string job, IEnumerable<WorkReport?> replicas) =>
        replicas.Select(replica => replica?.Problems.GetValueOrDefault(job)).Min();
}

/// <summary>One job, service or set of partitions.</summary>
/// <param name="Name">The job's name.</param>
/// <param name="Status">A name of <c>LeaderJobStatus</c>.</param>
/// <param name="Schedule">The schedule, for display.</param>
/// <param name="Commands">The job commands that apply now.</param>
internal sealed record JobReport(string Name, string Status, string Schedule, IReadOnlyList<string> Commands)
{
    public bool IsService { get; init; }

    /// <summary>The node of the current or last run, or the owners of the partitions.</summary>
    public string? Node { get; init; }

    /// <summary>What the status does not say, such as the counts of partitions.</summary>
    public string? Detail { get; init; }

    public DateTimeOffset? LastRun { get; init; }

    public DateTimeOffset? NextRun { get; init; }

    public string? Error { get; init; }
}

/// <summary>One run that has ended. It has served the run requests up to <see cref="Request"/>.</summary>
internal sealed record RunReport(
    string Job, string? Key, string Outcome, string? Text, DateTimeOffset Ended, TimeSpan Duration, long Request)
{
    /// <summary>Null for a service, and from a replica with an earlier package.</summary>
    public DateTimeOffset? ScheduledTime { get; init; }

    public string? TraceId { get; init; }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(WorkReport))]
internal sealed partial class WorkReportJson : JsonSerializerContext;
