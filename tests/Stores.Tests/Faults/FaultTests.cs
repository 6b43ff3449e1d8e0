namespace AspireElection.Tests.Faults;

/// <summary>
/// Injects faults into real processes and servers, and asserts safety and eventual progress.
/// <see cref="TimedFaultTests"/> asserts the recovery times. These tests mostly wait for leases to expire, so the
/// subclasses run concurrently, each on its own cluster.
/// </summary>
[Suite(TestSuite.Faults)]
public abstract class FaultTests(string store, StoreCluster cluster) : IClassFixture<StoreCluster>
{
    private protected static TheoryData<string> Names(IEnumerable<Fault> faults) => [.. faults.Select(f => f.Name)];

    /// <summary>Returns the faults of a store that block the leader's thread pool.</summary>
    private protected static TheoryData<string> WithBlockedPool(string store) =>
        Names(FaultTable.On(store).Where(BlocksPool));

    /// <summary>Returns the other faults of a store that need the cluster with the long lease duration.</summary>
    private protected static TheoryData<string> WithStableTerm(string store) =>
        Names(FaultTable.On(store).Where(f => f.NeedsStableTerm && !BlocksPool(f)));

    /// <summary>Returns the faults of a store that run on the cluster with the short lease duration.</summary>
    private protected static TheoryData<string> WithShortLease(string store) =>
        Names(FaultTable.On(store).Where(f => !f.NeedsStableTerm));

    protected Task RunAsync(string fault) => cluster.InjectAsync(store, fault, timed: false);

    private static bool BlocksPool(Fault fault) => ThreadPoolFaults.All.Any(other => other.Name == fault.Name);
}
