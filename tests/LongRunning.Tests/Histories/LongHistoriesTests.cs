using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Histories;

/// <summary>Runs <c>HistoriesTests</c> with many more seeds.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongHistoriesTests(ITestOutputHelper output)
{
    private const int Parts = 8;

    private static ulong Count => SeedVariables.Read("HISTORIES", 100_000);

    /// <remarks>The seeds are split into parts, so that each part fits into a shard.</remarks>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(Parts)]
    public void Many_simulated_fault_histories_satisfy_every_invariant(int part)
    {
        var perPart = (Count + Parts - 1) / Parts;
        HistoryRuns.Explore(output, perPart, skip: perPart * (ulong)(part - 1));
    }

    /// <summary>Record stores get the same share of seeds as the file store and etcd.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Many_simulated_faults_of_a_record_store_violate_no_invariant(int half)
    {
        var perHalf = (Count + 11) / 12;
        HistoryRuns.Explore(output, perHalf, StoreKind.Records, skip: perHalf * (ulong)(half - 1));
    }

    [Fact]
    public void Many_seeds_replay_the_same_simulated_histories_on_any_thread() =>
        HistoryRuns.AssertReplays(mixed: 60, records: 8);
}
