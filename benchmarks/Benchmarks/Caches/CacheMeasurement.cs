using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Caches;

/// <summary>A row of the cache's table.</summary>
/// <param name="Title">What is measured.</param>
/// <param name="Unit">The unit, which is empty for a count.</param>
internal sealed record CacheMeasurement(string Title, string Unit)
{
    public static CacheMeasurement RefreshDelay { get; } = new("refresh delay", "ms");

    public static CacheMeasurement BurstLoads { get; } =
        new($"loads for {CacheCluster.BurstSize} concurrent refreshes", "");

    public static CacheMeasurement ColdLoads { get; } = new("loads at a cold start", "");

    public static CacheMeasurement BadReads { get; } = new("failed or slow reads in an outage", "");

    public static CacheMeasurement ReadTime { get; } = new("warm read: time", "ns");

    public static CacheMeasurement ReadAllocation { get; } = new("warm read: allocation", "B");

    public static IReadOnlyList<CacheMeasurement> All { get; } =
        [RefreshDelay, BurstLoads, ColdLoads, BadReads, ReadTime, ReadAllocation];

    /// <summary>Returns the worst round of a count, which a median would hide, and otherwise the median.</summary>
    public double GetValue(Row row) => Unit.Length == 0 ? row.Worst : row.Median;
}
