namespace AspireElection.Tests.Simulation.Histories;

/// <summary>Runs <see cref="HistoriesTests"/> with many more seeds.</summary>
[FullTier]
[Collection(ExclusiveCpu.Name)]
public sealed class LongHistoriesTests(ITestOutputHelper output)
{
    [Fact]
    public void Many_simulated_fault_histories_satisfy_every_invariant() =>
        HistoriesTests.Explore(output, HistoriesTests.FromEnvironment("HISTORIES", 20_000));

    /// <summary>Record stores get the same share of seeds as the file store and etcd.</summary>
    [Fact]
    public void Many_simulated_faults_of_a_record_store_violate_no_invariant() => HistoriesTests.Explore(
        output, (HistoriesTests.FromEnvironment("HISTORIES", 20_000) + 5) / 6, StoreKind.Records);
}
