using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>
/// With <see cref="ElectionOptions.FailoverOnDisconnect"/> set to false, no connection fault may cause two leaders.
/// </summary>
public sealed class FaultsOnPostgresWithoutFailoverOnDisconnect(StoreCluster cluster)
    : FaultTests(PostgresTestbed.WithoutFailoverOnDisconnect, cluster)
{
    [Theory]
    [InlineData("leader's connection half-open, the server forgot it")]
    [InlineData(PostgresFaults.CutOffAndTerminated)]
    public Task A_connection_fault_never_causes_two_leaders_without_failover_on_disconnect(
        string fault) => RunAsync(fault);
}

[Collection(ExclusiveMachine.Name), FullTier]
public sealed class TimedFaultsOnPostgresWithoutFailoverOnDisconnect(StoreCluster cluster) : IClassFixture<StoreCluster>
{
    public static TheoryData<string> Faults =>
    [
        .. ConnectionFaults.All.Select(f => f.Name),
        PostgresFaults.CutOffAndTerminated,
        "leader killed",
        "leader frozen for three leases",
    ];

    [Theory, MemberData(nameof(Faults))]
    public Task Without_failover_on_disconnect_leaders_never_overlap_and_recovery_takes_one_lease_longer(
        string fault) =>
        cluster.InjectAsync(PostgresTestbed.WithoutFailoverOnDisconnect, fault, timed: true);
}
