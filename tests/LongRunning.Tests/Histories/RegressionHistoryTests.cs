namespace AspireElection.Tests.Histories;

/// <summary>Replays the seeds with which the long histories have found a defect.</summary>
[Suite(TestSuite.Histories)]
public sealed class RegressionHistoryTests
{
    [Theory]
    [InlineData(39090, StoreKind.Lease)]
    [InlineData(63634, StoreKind.Folder)]
    [InlineData(3160, StoreKind.Folder)]
    [InlineData(14300, StoreKind.Lease)]
    [InlineData(19466, StoreKind.Lease)]
    [InlineData(11373, StoreKind.Session)]
    [InlineData(16065, StoreKind.Session)]
    [InlineData(49803, StoreKind.Session)]
    [InlineData(233, StoreKind.Session)]
    [InlineData(447, StoreKind.Session)]
    [InlineData(863, StoreKind.Session)]
    [InlineData(642630, StoreKind.Lease)]
    [InlineData(963940, StoreKind.Folder)]
    [InlineData(1005569, StoreKind.Folder)]
    [InlineData(401075, StoreKind.Folder)]
    [InlineData(411264, StoreKind.Folder)]
    [InlineData(412264, StoreKind.Folder)]
    [InlineData(8800690, StoreKind.Folder)]
    [InlineData(351, StoreKind.Folder)]
    [InlineData(2824, StoreKind.Folder)]
    [InlineData(1038, StoreKind.Queue)]
    [InlineData(1291, StoreKind.Queue)]
    [InlineData(1479, StoreKind.Queue)]
    [InlineData(2888, StoreKind.Queue)]
    [InlineData(3247, StoreKind.Queue)]
    [InlineData(5219, StoreKind.Queue)]
    [InlineData(11189, StoreKind.Queue)]
    [InlineData(94811, StoreKind.Queue)]
    [InlineData(61227, StoreKind.Session)]
    [InlineData(93609, StoreKind.Session)]
    [InlineData(87796, StoreKind.Folder)]
    [InlineData(200, StoreKind.Records)]
    [InlineData(649, StoreKind.Records)]
    [InlineData(875, StoreKind.Records)]
    [InlineData(1003, StoreKind.Records)]
    [InlineData(1270, StoreKind.Records)]
    [InlineData(2357, StoreKind.Records)]
    [InlineData(7167, StoreKind.Records)]
    [InlineData(11581, StoreKind.Records)]
    [InlineData(15878, StoreKind.Records)]
    [InlineData(16449, StoreKind.Records)]
    public void A_simulated_history_that_once_failed_satisfies_every_invariant(int seed, object store)
    {
        // These seeds failed without a busy pool and with failover on disconnect, and would replay other histories.
        var plan = PlanGenerator.Generate((ulong)seed, (StoreKind)store, WorldMutant.None, failsOverOnDisconnect: true);
        var faults = plan.Faults.Where(fault => fault.Kind != FaultKind.BusyPool).ToList();
        Assert.Null(new History(plan with { Faults = faults }).Run()?.Text());
    }

    [Theory]
    [InlineData(16972)]
    [InlineData(20920)]
    [InlineData(43228)]
    [InlineData(46006)]
    [InlineData(79408)]
    [InlineData(79516)]
    [InlineData(87112)]
    [InlineData(88798)]
    [InlineData(92314)]
    [InlineData(92350)]
    [InlineData(93088)]
    public void A_history_with_slow_files_and_a_full_pool_satisfies_every_invariant(int seed)
    {
        var plan = PlanGenerator.Generate((ulong)seed, StoreKind.Folder, WorldMutant.None);

        Assert.Contains(plan.Faults, fault => fault.Kind == FaultKind.BusyPool);
        Assert.Null(new History(plan).Run()?.Text());
    }
}
