namespace AspireElection.Tests.Mutants;

[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class AuditMutantTests(ITestOutputHelper output)
{
    /// <summary>A change of the library's timing can alter a history, so the search continues after its seed.</summary>
    private const ulong MaxHistories = 300;

    [Fact]
    public void Every_mutant_of_accounts_violates_its_rule_of_the_auditor() =>
        MutantRunner.AssertAllDetected(output, [.. AuditMutants.All.Select(m => m.Mutant)], (context, mutant) =>
        {
            if (mutant == Mutant.None)
            {
                return AuditMutants.All.Select(m => m.Seed).Distinct()
                    .Select(seed => Search(context, seed, count: 1, rule: ""))
                    .FirstOrDefault(failure => failure is not null);
            }

            var (rule, first, _) = AuditMutants.All.Single(m => m.Mutant == mutant);
            return Search(context, first, MaxHistories, rule.ToString());
        });

    private static string? Search(MutantLoadContext context, ulong first, ulong count, string rule) => (string?)context
        .Copy(typeof(MutationEntryPoint)).GetMethod(nameof(MutationEntryPoint.FirstAuditFailure))!
        .Invoke(null, [first, count, rule]);
}
