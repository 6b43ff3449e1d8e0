namespace AspireElection.Tests.Partitions.Histories;

/// <summary>Runs <c>PartitionHistoriesTests</c> with many more seeds.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongPartitionHistoriesTests
{
    [Fact]
    public void Many_random_histories_of_partitions_satisfy_every_invariant() =>
        Seeds.Run(600, seed => RandomHistory.Run(seed, Seeds.StoreOf(seed)));
}
