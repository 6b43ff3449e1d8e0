namespace AspireElection.Tests.Simulation.Histories;

/// <summary>The checkers are shown to fail: each mistake that is built into the world is noticed.</summary>
[FullTier]
[Collection(AloneOnTheCores.Name)]
public sealed class MistakesTests(ITestOutputHelper output)
{
    private const int Most = 12_000;

    [Fact]
    public void Each_mistake_of_the_world_is_noticed_by_a_checker()
    {
        var missed = new List<string>();
        foreach (var (mistake, store) in Enum.GetValues<WorldMistake>().Where(m => m != WorldMistake.None).Select(m => (m, StoreOf(m))))
        {
            var figures = Exploration.Explore(FirstSeedOf(mistake), Most, TimeSpan.FromMinutes(10), threads: 2, store, mistake, enough: 1);
            var caught = figures.Failures is [var failure, ..] ? $"{failure.Checker}, seed {failure.Plan.Seed}" : "not noticed";
            output.WriteLine($"{mistake,-28} {store,-8} {caught,-40} {figures.Histories} histories");
            if (figures.Failures.Count == 0)
                missed.Add($"{mistake} {store}");
        }

        Assert.Empty(missed);
    }

    /// <summary>Few histories show these mistakes: a write, for one, that was held up over a wipe. The search begins shortly before one that does.</summary>
    private static ulong FirstSeedOf(WorldMistake mistake) => mistake switch
    {
        WorldMistake.ReplyOfAnEarlierRequest => 111,
        _ => 1,
    };

    /// <summary>The store in which the mistake can be made; any where it is not the store's.</summary>
    private static StoreKind? StoreOf(WorldMistake mistake) => mistake == WorldMistake.ReplyOfAnEarlierRequest ? StoreKind.Lease : null;
}
