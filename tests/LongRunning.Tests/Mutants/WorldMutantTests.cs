using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Mutants;

/// <summary>Verifies that the checkers can fail: they must detect each mutant of the simulated environment.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class WorldMutantTests(ITestOutputHelper output)
{
    private const int MaxHistories = 12_000;

    [Fact]
    public void Each_mutant_of_the_simulated_environment_is_detected_by_a_checker()
    {
        var survivors = new List<string>();
        foreach (var (mutant, store) in Enum.GetValues<WorldMutant>().Where(m => m != WorldMutant.None)
            .Select(m => (m, StoreOf(m))))
        {
            var result = Exploration.Explore(
                FirstSeedOf(mutant), MaxHistories, TimeSpan.FromMinutes(10), threads: 2, store, mutant, maxFailures: 1);
            var outcome = result.Failures is [var failure, ..]
                ? $"{failure.Checker}, seed {failure.Plan.Seed}"
                : "survived";
            output.WriteLine($"{mutant,-28} {store,-8} {outcome,-40} {result.Histories} histories");
            if (result.Failures.Count == 0)
                survivors.Add($"{mutant} {store}");
        }

        Assert.Empty(survivors);
    }

    /// <summary>
    /// Returns the first simulation seed to try. If few histories expose a mutant, the search starts shortly before a
    /// seed that does.
    /// </summary>
    private static ulong FirstSeedOf(WorldMutant mutant) => mutant switch
    {
        WorldMutant.ReplyOfAnEarlierRequest => 111,
        _ => 1,
    };

    /// <summary>Returns the store to which the mutant applies, or null if it is independent of the store.</summary>
    private static StoreKind? StoreOf(WorldMutant mutant) =>
        mutant == WorldMutant.ReplyOfAnEarlierRequest ? StoreKind.Lease : null;
}
