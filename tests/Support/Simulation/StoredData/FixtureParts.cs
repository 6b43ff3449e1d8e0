using System.Text;
using AspireElection.Tests.StoredData.Parts;

namespace AspireElection.Tests.StoredData;

/// <summary>The parts of fixtures, by the names that their headers use.</summary>
internal static class FixtureParts
{
    /// <summary>The parts that a store has unless it excludes them.</summary>
    public static IEnumerable<string> Common =>
    [
        "steps", "ledger", "jobs", "commands", "occurrences", "cron", "cancels", "unfinished-runs", "unfinished-list",
        "backlog", "owed", "environment",
    ];

    public static IEnumerable<string> Partitioned =>
    [
        "partitions", "key-requests", "key-occurrences", "key-times", "listings", "key-settings", "last-command",
        "tenants",
    ];

    public static IEnumerable<string> Caches => ["cache", "refreshed-cache", "lossy-cache", "unshared-cache"];

    public static FixturePart Create(string name) => name switch
    {
        "ledger" => new LedgerPart(),
        "fence" => new FencePart(),
        "jobs" => new JobsPart(),
        "commands" => new CommandsPart(),
        "partitions" => new PartitionsPart(),
        "cron" => new CronPart(),
        "cancels" => new CancelsPart(),
        "key-requests" => new KeyRequestsPart(),
        "unfinished-runs" => new UnfinishedRunsPart(),
        "unfinished-list" => new UnfinishedListPart(),
        "occurrences" => new OccurrencesPart(key: null),
        "key-occurrences" => new OccurrencesPart(PartitionsPart.Keys[1]),
        "backlog" => new BacklogPart(),
        "owed" => new OwedPart(),
        "key-times" => new KeyTimesPart(),
        "listings" => new ListingsPart(),
        "key-settings" => new KeySettingsPart(),
        "last-command" => new LastCommandPart(),
        "tenants" => new TenantsPart(),
        "environment" => new EnvironmentPart(),
        "step-table" => new StepTablePart(),
        "steps" => new StepsPart(isChanged: true),
        "unchanged-steps" => new StepsPart(isChanged: false),
        "commits" => new CommitsPart(),
        "renewals" => new RenewalsPart(),
        "cache" => new CachePart(),
        "refreshed-cache" => new RefreshedCachePart(),
        "lossy-cache" => new LossyCachePart(),
        "unshared-cache" => new UnsharedCachePart(),
        "sql-history" => new SqlHistoryPart(Encoding.UTF8),
        "latin1-sql-history" => new SqlHistoryPart(Encoding.Latin1),
        _ => throw new ArgumentException($"The part '{name}' is unknown; add it to {nameof(FixtureParts)}."),
    };
}
