using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Histories;

/// <summary>Runs randomized fault histories in the deterministic simulation and checks every invariant.</summary>
/// <remarks>
/// The first seed is fixed, so every run is identical. To run more or different seeds, use <c>HISTORIES=1000000
/// FIRST_SEED=500000 dotnet test tests/Election.Tests --filter Random_histories_satisfy</c>. Add
/// <c>ONLY_STORE=Folder</c> to restrict the run to one kind of store. A failure prints its replay command.
/// </remarks>
public sealed class HistoriesTests(ITestOutputHelper output)
{
    private const int RecordStoreCount = 12;

    [Fact]
    public void Random_histories_satisfy_every_invariant() =>
        HistoryRuns.Explore(output, SeedVariables.Read("HISTORIES", HistoryRuns.DefaultCount));

    [Fact, Suite(TestSuite.Slow)]
    public void Simulated_faults_of_a_record_store_violate_no_invariant() =>
        HistoryRuns.Explore(output, RecordStoreCount, StoreKind.Records);

    [Theory]
    [InlineData(74, StoreKind.Lease)]
    [InlineData(351, StoreKind.Session)]
    [InlineData(433, StoreKind.Session)]
    [InlineData(505, StoreKind.Session)]
    public void A_history_with_a_busy_pool_that_once_failed_satisfies_every_invariant(int seed, object store) =>
        Assert.Null(Exploration.Run((ulong)seed, (StoreKind)store)?.Text());

    [Fact, Suite(TestSuite.Slow)]
    public void A_seed_replays_the_same_simulated_history_on_any_thread() =>
        HistoryRuns.AssertReplays(mixed: 6, records: 2);
}
