using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Caching;

public sealed class CacheHistoryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void No_replica_serves_an_incomplete_or_outdated_value(int seed)
    {
        var world = new SimulatedWorld();
        world.RunHosts(() => new CacheHistory(world, seed).RunAsync(), limit: TimeSpan.FromHours(8));
    }

    [Fact, Suite(TestSuite.Histories)]
    public void No_replica_serves_an_incomplete_or_outdated_value_in_many_histories() =>
        Assert.All(Enumerable.Range(5, 500), No_replica_serves_an_incomplete_or_outdated_value);
}
