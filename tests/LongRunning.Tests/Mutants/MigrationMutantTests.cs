namespace AspireElection.Tests.Mutants;

[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class MigrationMutantTests(ITestOutputHelper output)
{
    /// <summary>The search stops at the first failing history.</summary>
    private const ulong MaxHistories = 1000;

    private const ulong ControlHistories = 30;

    [Fact]
    public void Every_mutant_of_migrations_fails_a_history() =>
        MutantRunner.AssertAllDetected(output, MigrationMutants.All, (context, mutant) =>
        {
            var search = context.Copy(typeof(MutationEntryPoint))
                .GetMethod(nameof(MutationEntryPoint.FirstMigrationFailure))!;
            return (string?)search.Invoke(null, [mutant == Mutant.None ? ControlHistories : MaxHistories]);
        });
}
