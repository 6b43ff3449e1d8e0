using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Caches;

/// <summary>A row of the cache's table.</summary>
/// <param name="Title">What is measured.</param>
/// <param name="Unit">The unit, which is empty for a count.</param>
/// <param name="Target">The target, for display.</param>
/// <param name="IsMet">Whether this library's value meets the target, given the best of the other columns.</param>
internal sealed record CacheMeasurement(string Title, string Unit, string Target, Func<double, double?, bool> IsMet)
{
    public static CacheMeasurement RefreshDelay { get; } =
        new("refresh delay", "ms", "under 100 ms", (own, _) => own < 100);

    public static CacheMeasurement BurstLoads { get; } =
        new($"loads for {CacheCluster.BurstSize} concurrent refreshes", "", "at most 3", (own, _) => own <= 3);

    public static CacheMeasurement ColdLoads { get; } = new("loads at a cold start", "", "1", (own, _) => own == 1);

    public static CacheMeasurement BadReads { get; } =
        new("failed or slow reads in an outage", "", "0", (own, _) => own == 0);

    public static CacheMeasurement ReadTime { get; } =
        new("warm read: time", "ns", "the fastest", (own, other) => own < other);

    public static CacheMeasurement ReadAllocation { get; } =
        new("warm read: allocation", "B", "0 B", (own, _) => own == 0);

    public static IReadOnlyList<CacheMeasurement> All { get; } =
        [RefreshDelay, BurstLoads, ColdLoads, BadReads, ReadTime, ReadAllocation];

    /// <summary>Returns the worst round of a count, because its target is a bound, and otherwise the median.</summary>
    public double GetValue(Row row) => Unit.Length == 0 ? row.Worst : row.Median;
}
