using System.Reflection;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Mutants;

/// <summary>Validates the simulation's checkers by mutation testing: each mutant must be detected.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Mutants)]
public sealed class CoreMutantTests(ITestOutputHelper output) : IClassFixture<BuiltQuickTests>
{
    /// <summary>
    /// The most histories to run per mutant. The search stops at the first failing history, usually within 100.
    /// </summary>
    private const int MaxHistories = 4000;

    [Fact]
    public void Every_mutant_of_the_core_is_detected() => AssertDetected(CoreMutants.All, string.Empty);

    [Fact]
    public void Every_other_mutant_of_the_core_fails_its_test() => AssertDetected(CoreMutants.Tested);

    [Fact]
    public void Every_mutant_of_shared_sessions_is_detected() =>
        AssertDetected(SharedSessionMutants.All, nameof(StoreKind.Session));

    [Fact]
    public void Every_mutant_of_the_Redis_store_is_detected() =>
        AssertDetected(SimulatedStoreMutants.Redis, nameof(StoreKind.Lease));

    [Fact]
    public void Every_mutant_of_the_etcd_store_is_detected() =>
        AssertDetected(SimulatedStoreMutants.Etcd, nameof(StoreKind.Queue));

    [Fact]
    public void Every_mutant_of_the_file_store_is_detected() =>
        AssertDetected(SimulatedStoreMutants.Files, nameof(StoreKind.Folder));

    [Fact]
    public void Every_simulated_mutant_of_record_stores_is_detected() =>
        AssertDetected(RecordMutants.Simulated, nameof(StoreKind.Records));

    [Fact]
    public void Every_other_mutant_of_record_stores_fails_its_test() => AssertDetected(RecordMutants.Tested);

    [Fact]
    public void Every_mutant_of_jobs_and_services_fails_its_test() =>
        AssertDetected([.. WorkMutants.All.Where(mutant => mutant.Class != TestClass.LongExhaustiveRulesTests)]);

    [Fact]
    public void Every_other_mutant_of_jobs_and_services_is_found_by_the_search_of_event_sequences() =>
        AssertDetected([.. WorkMutants.All.Where(mutant => mutant.Class == TestClass.LongExhaustiveRulesTests)]);

    [Fact]
    public void Every_mutant_of_partitions_is_detected_by_its_checker() => MutantRunner.AssertAllDetected(
        output,
        [.. PartitionMutants.All.Select(m => m.Tested.Mutant)],
        (context, mutant) => mutant == Mutant.None
            ? PartitionMutants.All.DistinctBy(m => m.Tested.Method).Select(m => m.Tested.RunTest(context))
                .FirstOrDefault(failure => failure is not null)
            : PartitionMutants.All.Single(m => m.Tested.Mutant == mutant) is var (tested, checker) &&
                tested.RunTest(context) is { } found && found.Contains($"{checker}:", StringComparison.Ordinal)
                ? $"{checker}|-|{found[..Math.Min(found.Length, 300)]}"
                : null);

    private void AssertDetected(IReadOnlyList<TestedMutant> mutants) => MutantRunner.AssertAllDetected(
        output,
        [.. mutants.Select(m => m.Mutant)],
        (context, mutant) => mutants.Where(m => mutant == Mutant.None || m.Mutant == mutant)
            .DistinctBy(m => m.Method)
            .Select(m => m.RunTest(context))
            .FirstOrDefault(failure => failure is not null));

    private void AssertDetected(IReadOnlyList<Mutant> mutants, string store) =>
        MutantRunner.AssertAllDetected(output, mutants, (context, mutant) =>
        {
            var firstFailure = context.Copy(typeof(MutationEntryPoint))
                .GetMethod(nameof(MutationEntryPoint.FirstFailure), BindingFlags.Static | BindingFlags.Public)!;
            return (string?)firstFailure.Invoke(
                null, [1ul, mutant == Mutant.None ? 100 : MaxHistories, store, string.Empty]);
        });
}
