using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>Runs <c>ExhaustiveRulesTests</c> to a greater depth, and follows long random sequences.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongExhaustiveRulesTests
{
    private const int Depth = 4;

    public static TheoryData<string> Kinds => new(Scenario.Kinds);

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Every_longer_sequence_of_events_accounts_for_every_run(string kind) => Parallel.Invoke(
        () => ExhaustiveRules.Check(kind, hasRetries: true, Depth),
        () => ExhaustiveRules.Check(kind, hasRetries: false, Depth));

    [Fact]
    public void Long_random_sequences_of_events_account_for_every_run()
    {
        var seeds = Enumerable.Range(0, (int)SeedVariables.Read("RULE_WALKS", 12_000));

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
