using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Caching;

/// <summary>Runs <c>CacheHistoryTests</c> with many more seeds.</summary>
[Suite(TestSuite.Histories)]
public sealed class LongCacheHistoryTests
{
    [Fact]
    public void No_replica_serves_an_incomplete_or_outdated_value_in_many_histories() =>
        Assert.All(Enumerable.Range(3, (int)SeedVariables.Read("CACHE_HISTORIES", 502)), CacheHistory.Run);
}
