namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>Fails the current test if any sequence of events up to a depth violates a rule.</summary>
internal static class ExhaustiveRules
{
    public static void Check(string kind, bool hasRetries, int depth)
    {
        var search = new Search(Scenario.Create(kind, hasRetries));

        search.Run(depth);

        TestContext.Current.TestOutputHelper?.WriteLine($"{search.States} states at depth {depth}");
        Assert.True(!search.Violations.Any(), string.Join('\n', search.Violations));
    }
}
