using System.Text;
using AspireElection.Tests.StoredData.Parts;

namespace AspireElection.Tests.StoredData;

/// <summary>The parts of fixtures, by the names that their headers use.</summary>
internal static class FixtureParts
{
    /// <summary>The parts that apply to every store.</summary>
    public static IEnumerable<string> Common =>
        ["ledger", "jobs", "commands", "cron", "cancels", "unfinished-runs", "unfinished-list"];

    public static IEnumerable<string> Partitioned => ["partitions", "key-requests"];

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
        "cache" => new CachePart(),
        "refreshed-cache" => new RefreshedCachePart(),
        "lossy-cache" => new LossyCachePart(),
        "unshared-cache" => new UnsharedCachePart(),
        "sql-history" => new SqlHistoryPart(Encoding.UTF8),
        "latin1-sql-history" => new SqlHistoryPart(Encoding.Latin1),
        _ => throw new ArgumentException($"The part '{name}' is unknown; add it to {nameof(FixtureParts)}."),
    };
}
