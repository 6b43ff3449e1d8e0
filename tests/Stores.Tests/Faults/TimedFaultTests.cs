using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>
/// Injects every fault on every store that it can affect, and asserts the recovery times that the documentation states.
/// </summary>
[Collection(ExclusiveMachine.Name), FullTier]
public sealed class TimedFaultTests(StoreCluster cluster) : IClassFixture<StoreCluster>
{
    public static TheoryData<string, string> Faults =>
    [
        .. from store in Fault.AllStores.Append(Testbed.RedisWithFailoverOnDisconnect).Append(Testbed.Sentinel)
           where store != "sqlserver" // FaultsOnSqlServer runs these faults, without time limits.
           from fault in FaultTable.All
           where fault.Stores.Contains(store == Testbed.RedisWithFailoverOnDisconnect ? "redis" : store)
           select (store, fault.Name),
    ];

    /// <remarks>
    /// Theory rows that xUnit does not enumerate during discovery run in order, so each store's cluster starts once.
    /// </remarks>
    [Theory, MemberData(nameof(Faults), DisableDiscoveryEnumeration = true)]
    public Task The_election_stays_safe_and_recovers_within_the_documented_time(string store, string fault) =>
        cluster.InjectAsync(store, fault, timed: true);
}
