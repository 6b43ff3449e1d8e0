using AspireElection.Tests.Stores.Quorum.Histories;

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
            ]));
}
