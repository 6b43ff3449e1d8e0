using AspireElection.Tests.Partitions.Histories;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Runs generic hosts through random stops and faults. See <see cref="Seeds"/> for more seeds.</summary>
public sealed class HostHistoriesTests
{
    [Fact]
    public void Random_histories_of_hosts_satisfy_every_invariant() => Seeds.Run(6, seed => HostHistory.Run(seed));

    [Fact]
    public void A_history_of_hosts_replays_identically() =>
        Seeds.Run(3, seed => Assert.Equal(HostHistory.Run(seed), HostHistory.Run(seed)));
}
