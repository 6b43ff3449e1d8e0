namespace AspireElection.Tests.Partitions.Histories;

/// <summary>Runs partitioned services through random faults. See <see cref="Seeds"/> for more seeds.</summary>
[Suite(TestSuite.Slow)]
public sealed class PartitionHistoriesTests
{
    [Fact]
    public void Random_histories_of_partitions_satisfy_every_invariant_and_replay_identically() => Seeds.Run(3, seed =>
    {
        if (RandomHistory.Run(seed, Seeds.StoreOf(seed)) != RandomHistory.Run(seed, Seeds.StoreOf(seed)))
            Assert.Fail("The two runs differ.");
    });

    [Theory]
    [InlineData(421)]
    [InlineData(451)]
    public void A_history_of_partitions_that_once_failed_satisfies_every_invariant(int seed) =>
        RandomHistory.Run((ulong)seed, Seeds.StoreOf((ulong)seed));
}
