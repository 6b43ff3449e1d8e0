namespace AspireElection.Tests.Simulation.Histories;

/// <summary>Verifies that the checkers can fail: they must detect each mutant of the simulated environment.</summary>
[FullTier]
[Collection(AloneOnTheCores.Name)]
public sealed class MistakesTests(ITestOutputHelper output)
{
    private const int Most = 12_000;

    [Fact]
    public void Each_mutant_of_the_simulated_environment_is_detected_by_a_checker()
    {
        var missed = new List<string>();
        foreach (var (mistake, store) in Enum.GetValues<WorldMistake>().Where(m => m != WorldMistake.None).Select(m => (m, StoreOf(m))))
        {
            var figures = Exploration.Explore(FirstSeedOf(mistake), Most, TimeSpan.FromMinutes(10), threads: 2, store, mistake, enough: 1);
            var caught = figures.Failures is [var failure, ..] ? $"{failure.Checker}, seed {failure.Plan.Seed}" : "survived";
            output.WriteLine($"{mistake,-28} {store,-8} {caught,-40} {figures.Histories} histories");
            if (figures.Failures.Count == 0)
                missed.Add($"{mistake} {store}");
        }

        Assert.Empty(missed);
    }

    /// <summary>
    /// Returns the first seed to try. If few histories expose a mutant, the search starts shortly before a seed that
    /// does.
    /// </summary>
    private static ulong FirstSeedOf(WorldMistake mistake) => mistake switch
    {
        WorldMistake.ReplyOfAnEarlierRequest => 111,
        _ => 1,
    };

    /// <summary>Returns the store to which the mutant applies, or null if it is independent of the store.</summary>
    private static StoreKind? StoreOf(WorldMistake mistake) => mistake == WorldMistake.ReplyOfAnEarlierRequest ? StoreKind.Lease : null;
}
