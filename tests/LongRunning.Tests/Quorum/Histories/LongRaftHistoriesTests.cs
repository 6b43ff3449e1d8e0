using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Quorum.Histories;

/// <summary>Runs <c>RaftHistoriesTests</c> with many more seeds.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongRaftHistoriesTests(ITestOutputHelper output)
{
    [Fact]
    public void Many_simulated_Raft_histories_keep_every_safety_and_liveness_property() =>
        RaftRuns.Explore(output, SeedVariables.Read("RAFT_HISTORIES", 20_000));
}
