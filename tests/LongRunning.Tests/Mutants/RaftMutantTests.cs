using System.Reflection;
using AspireElection.Tests.Quorum.Histories;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// Validates the Raft simulation's checkers by mutation testing: each mutant of the protocol must be detected.
/// </summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class RaftMutantTests(ITestOutputHelper output) : IClassFixture<BuiltQuickTests>
{
    /// <summary>The maximum number of histories per mutant. The search stops at the first failure.</summary>
    private const int MaxHistories = 20_000;

    [Fact]
    public void Every_mutant_of_the_Raft_protocol_is_detected() =>
        MutantRunner.AssertAllDetected(output, RaftMutants.All, Search);

    /// <summary>
    /// Runs simulated Raft histories inside the mutated assemblies. Returns the first failure as
    /// <c>checker|seed|message</c>, or null.
    /// </summary>
    public static string? FirstFailure(int count)
    {
        for (var seed = 1ul; seed <= (ulong)count; seed++)
        {
            var failure = RaftRuns.RunAndCatch(new RaftHistory(new RaftPlan(seed)));
            if (failure is not null)
                return $"{(failure as RaftFailure)?.Checker ?? failure.GetType().Name}|{seed}|" +
                    $"{failure.Message.ReplaceLineEndings(" ")}";
        }

        return null;
    }

    /// <summary>
    /// Searches for a failure that exposes the mutant. The unmutated code must pass both the simulated histories and
    /// all scenario tests.
    /// </summary>
    private static string? Search(MutantLoadContext context, Mutant mutant)
    {
        if (mutant == Mutant.None)
            return TryHistories(context, 100)
                ?? RaftMutants.Scenarios.Values.Select(s => TryScenario(context, s)).FirstOrDefault(f => f is not null);
        return RaftMutants.Scenarios.TryGetValue(mutant.Name, out var scenario)
            ? TryScenario(context, scenario)
            : TryHistories(context, MaxHistories);
    }

    private static string? TryHistories(MutantLoadContext context, int histories)
    {
        var firstFailure = context.Copy(typeof(RaftMutantTests))
            .GetMethod(nameof(FirstFailure), BindingFlags.Static | BindingFlags.Public)!;
        return (string?)firstFailure.Invoke(null, [histories]);
    }

    private static string? TryScenario(MutantLoadContext context, (TestClass Tests, string Fact) scenario)
    {
        var tests = context.Copy(scenario.Tests);
        try
        {
            tests.GetMethod(scenario.Fact)!.Invoke(Activator.CreateInstance(tests), null);
            return null;
        }
        catch (TargetInvocationException exception)
        {
            return $"{tests.Name}.{scenario.Fact}|-|" +
                $"{exception.InnerException!.Message.ReplaceLineEndings(" ")}";
        }
    }
}
