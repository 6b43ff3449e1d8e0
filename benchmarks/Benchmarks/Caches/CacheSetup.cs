namespace AspireElection.Benchmarks.Caches;

/// <summary>What the replicas of one cache have in common.</summary>
/// <param name="Redis">The connection string.</param>
/// <param name="Period">How often the value is loaded.</param>
internal sealed record CacheSetup(string Redis, TimeSpan Period)
{
    public const int MaxAgeInPeriods = 6;

    /// <summary>A unique name, so that the cache starts empty.</summary>
    public string Name { get; } = $"shop-{Guid.NewGuid():N}";

    public PriceSource Source { get; } = new();

    public TimeSpan MaxAge => Period * MaxAgeInPeriods;
}
