using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Runs <c>HostHistoriesTests</c> with many more seeds.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Histories)]
public sealed class LongHostHistoriesTests
{
    [Fact]
    public void Many_random_histories_of_hosts_satisfy_every_invariant() =>
        Parallel.Invoke(() => RunHalf(parity: 0), () => RunHalf(parity: 1));

    [Fact]
    public void Many_histories_of_hosts_replay_identically() =>
        Seeds.Run(60, seed => Assert.Equal(HostHistory.Run(seed), HostHistory.Run(seed)));

    private static void RunHalf(ulong parity) => Seeds.Run(3000, seed =>
    {
        if (seed % 2 == parity)
            HostHistory.Run(seed);
    });
}
