namespace AspireElection.Tests.Caching;

public sealed class CacheHistoryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_replica_serves_an_incomplete_or_outdated_value(int seed) => CacheHistory.Run(seed);
}
