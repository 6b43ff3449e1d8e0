using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>Checks the rules for runs against an independent oracle, for every short sequence of events.</summary>
/// <remarks>
/// A sequence has two events, or four in the nightly suite, and also starts from prepared states that take several
/// events to reach. Each crash during a save is tried with every combination of lost writes.
/// </remarks>
public sealed class ExhaustiveRulesTests
{
    public static MatrixTheoryData<string, bool> Scenarios => new(Scenario.Kinds, [true, false]);

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Every_short_sequence_of_events_accounts_for_every_run(string kind, bool hasRetries) =>
        ExhaustiveRules.Check(kind, hasRetries, (int)SeedVariables.Read("RULE_DEPTH", 2));
}
