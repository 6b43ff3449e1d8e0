using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Lists the jobs that the leader's build contains.</summary>
/// <param name="Term">The leader's fencing token.</param>
/// <param name="Jobs">The version of each job by name. The version is null except for run-once jobs.</param>
internal sealed record JobCatalog(long Term, IReadOnlyDictionary<string, string?> Jobs)
{
    /// <summary>The ledger key of the job catalog. No job has this key, because a job's name is never empty.</summary>
    public const string Key = JobState.KeyPrefix + "/catalog";

    /// <summary>When the leader wrote the catalog, by the clock of the jobs, or null if that is unknown.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Returns the catalog among a ledger's entries, or null if it is missing or corrupt.</summary>
    public static JobCatalog? From(IReadOnlyDictionary<string, string> entries)
    {
        if (!entries.TryGetValue(Key, out var json))
            return null;

        var catalog = UntrustedJson.Parse(json, JobCatalogJson.Default.JobCatalog);
        return catalog is { Jobs: not null } ? catalog : null;
    }

    public bool Contains(string job, string? version) => Jobs.TryGetValue(job, out var known) && known == version;

    public string ToJson() => JsonSerializer.Serialize(this, JobCatalogJson.Default.JobCatalog);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(JobCatalog))]
internal sealed partial class JobCatalogJson : JsonSerializerContext;
