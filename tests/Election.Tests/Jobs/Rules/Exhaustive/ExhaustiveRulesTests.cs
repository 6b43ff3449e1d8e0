using AspireElection.Tests.Simulation;
using AspireElection.Tests.Simulation.Histories;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>Checks the rules for runs against an independent oracle, for every short sequence of events.</summary>
public sealed class ExhaustiveRulesTests
{
    public static MatrixTheoryData<string, bool> Scenarios => new(Scenario.Kinds, [true, false]);

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Every_short_sequence_of_events_accounts_for_every_run(string kind, bool hasRetries) =>
        Check(kind, hasRetries, (int)HistoriesTests.FromEnvironment("RULE_DEPTH", 3));

    internal static void Check(string kind, bool hasRetries, int depth)
    {
        var search = new Search(Scenario.Create(kind, hasRetries));

        search.Run(depth);

        TestContext.Current.TestOutputHelper?.WriteLine($"{search.States} states at depth {depth}");
        Assert.True(!search.Violations.Any(), string.Join('\n', search.Violations));
    }
}

/// <summary>Runs <see cref="ExhaustiveRulesTests"/> to a greater depth, and follows long random sequences.</summary>
[Collection(ExclusiveCpu.Name), Suite(TestSuite.Histories)]
public sealed class LongExhaustiveRulesTests
{
    private const int Depth = 4;

    public static TheoryData<string> Kinds => new(Scenario.Kinds);

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Every_longer_sequence_of_events_accounts_for_every_run(string kind) => Parallel.Invoke(
        () => ExhaustiveRulesTests.Check(kind, hasRetries: true, Depth),
        () => ExhaustiveRulesTests.Check(kind, hasRetries: false, Depth));

    [Fact]
    public void Long_random_sequences_of_events_account_for_every_run()
    {
        var seeds = Enumerable.Range(0, (int)HistoriesTests.FromEnvironment("RULE_WALKS", 12_000));

        var violations = seeds.SelectMany(Walk).Take(10).ToList();

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    private static IEnumerable<string> Walk(int seed)
    {
        var kind = Scenario.Kinds[seed / 2 % Scenario.Kinds.Count];
        var search = new Search(Scenario.Create(kind, hasRetries: seed % 2 == 0));
        search.Walk(new Random(seed), steps: 40);
        return search.Violations.Select(violation => $"seed {seed}, {kind}: {violation}");
    }
}
