using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>
/// A cluster that consecutive tests share. It is re-created after a failed test and when the store changes.
/// </summary>
public sealed class StoreCluster : IAsyncDisposable
{
    public static readonly TimeSpan TimedLease = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The lease duration of tests without time limits: long enough for a leader to keep its term most of the time
    /// while other tests occupy the cores.
    /// </summary>
    private static readonly TimeSpan s_untimedLease = TimeSpan.FromSeconds(2);

    private Cluster? _cluster;
    private string? _store;

    public async ValueTask DisposeAsync()
    {
        var cluster = _cluster;
        (_cluster, _store) = (null, null);
        if (cluster is not null)
            await cluster.DisposeAsync();
    }

    /// <summary>
    /// Injects a fault, restores the cluster and asserts that no safety violation or missed time limit was recorded.
    /// </summary>
    internal async Task InjectAsync(string store, string faultName, bool timed)
    {
        var fault = FaultTable.Find(faultName);
        try
        {
            var cluster = await ClusterOnAsync(store, timed ? TimedLease : s_untimedLease);
            cluster.RecordBaselineSizes();
            var injection = await FaultInjection.CreateAsync(cluster, fault, new Random(1), timed: timed);
            injection = await injection.RunAndRestoreAsync();
            await cluster.CheckJobsAsync(fault.LosesData);
            if (cluster.Testbed is IRecordTestbed)
                await cluster.WaitForRegisterWriteAsync();
            cluster.CheckGrowth();
            TestContext.Current.TestOutputHelper?.WriteLine($"{store}: {faultName}: {injection}");
            Assert.True(
                cluster.Recording.Problems() is [],
                string.Join('\n', [.. cluster.Recording.Problems(), cluster.Describe()]));
            if (injection.Inconclusive is { } reason)
                Assert.Skip($"Inconclusive on a busy machine: {reason}.");
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task<Cluster> ClusterOnAsync(string store, TimeSpan leaseDuration)
    {
        if (_cluster is not null && _store == store)
            return _cluster;
        await DisposeAsync();
        (_cluster, _store) = (await Cluster.StartAsync(store, leaseDuration), store);
        await _cluster.CheckJobsAsync();
        return _cluster;
    }
}
