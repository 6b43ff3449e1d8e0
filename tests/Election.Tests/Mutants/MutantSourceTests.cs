using AspireElection.Tests.Jobs.Audit;

namespace AspireElection.Tests.Mutants;

/// <summary>Checks without compiling that the source text which each mutant replaces still exists.</summary>
public sealed class MutantSourceTests
{
    [Fact]
    public void Every_mutant_matches_the_library_source() =>
        Assert.Empty(
            LibraryCompiler.FindStale(
            [
                .. CoreMutants.All, .. SharedSessionMutants.All, .. SimulatedStoreMutants.Redis,
                .. SimulatedStoreMutants.Etcd, .. SimulatedStoreMutants.Files, .. RaftMutants.All,
                .. RecordMutants.Simulated, .. RecordMutants.Tested.Select(m => m.Mutant),
                .. PartitionMutants.All.Select(m => m.Tested.Mutant), .. WorkMutants.All.Select(m => m.Mutant),
                .. MigrationMutants.All, .. CoreMutants.Tested.Select(m => m.Mutant),
                .. HostMutants.All.Select(m => m.Mutant), .. AuditMutants.All.Select(m => m.Mutant),
            ]));

    [Fact]
    public void Every_rule_of_the_auditor_has_a_mutant() =>
        Assert.Empty(Enum.GetValues<AuditRule>().Except(AuditMutants.All.Select(m => m.Rule)));

    [Fact]
    public void Every_quick_test_that_a_mutant_names_exists()
    {
        var assembly = typeof(MutantSourceTests).Assembly;
        var tests = RecordMutants.Tested.Concat(WorkMutants.All).Concat(PartitionMutants.All.Select(m => m.Tested))
            .Concat(CoreMutants.Tested)
            .Select(mutant => (Tests: mutant.Class, Fact: mutant.Method))
            .Concat(RaftMutants.Scenarios.Values)
            .Where(test => test.Tests.Project == assembly.GetName().Name)
            .ToList();

        Assert.NotEmpty(tests);
        Assert.All(tests, test => Assert.NotNull(assembly.GetType(test.Tests.FullName)?.GetMethod(test.Fact)));
    }

    [Fact]
    public void Every_long_test_that_a_mutant_names_exists()
    {
        const string Project = "LongRunning.Tests";
        var mutants = WorkMutants.All.Where(mutant => mutant.Class.Project == Project).ToList();

        Assert.NotEmpty(mutants);
        foreach (var mutant in mutants)
        {
            var file = mutant.Class.FullName["AspireElection.Tests.".Length..].Replace('.', '/');
            var source = File.ReadAllText(Path.Combine(SourceFolder.Root, "tests", Project, $"{file}.cs"));
            Assert.Contains($"void {mutant.Method}(", source, StringComparison.Ordinal);
        }
    }
}
