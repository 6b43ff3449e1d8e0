namespace AspireElection.Tests.Mutants;

[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class HostMutantTests(ITestOutputHelper output)
{
    /// <summary>The search stops at the first history that violates the mutant's promise.</summary>
    private const ulong MaxHistories = 600;

    private const ulong ControlHistories = 30;

    [Fact]
    public void Every_mutant_of_hosts_is_detected_by_its_check() =>
        MutantRunner.AssertAllDetected(output, [.. HostMutants.All.Select(m => m.Mutant)], (context, mutant) =>
        {
            var search = context.Copy(typeof(MutationEntryPoint))
                .GetMethod(nameof(MutationEntryPoint.FirstHostFailure))!;
            if (mutant == Mutant.None)
                return (string?)search.Invoke(null, [ControlHistories, string.Empty]);

            var promise = HostMutants.All.Single(m => m.Mutant == mutant).Promise;
            return (string?)search.Invoke(null, [MaxHistories, promise]);
        });
}
