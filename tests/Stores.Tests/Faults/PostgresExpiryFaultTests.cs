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
    public Task There_are_never_two_leaders(string fault) => RunAsync(fault);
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
    public Task There_are_never_two_leaders_and_recovery_takes_one_lease_duration_longer(string fault) =>
        cluster.InjectAsync(PostgresTestbed.WithoutFailoverOnDisconnect, fault, timed: true);
}
