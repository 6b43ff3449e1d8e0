using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>
/// Several processes with the same node ID, as with a copied configuration or a node that restarts before its previous
/// process has exited.
/// </summary>
[Suite(TestSuite.Faults)]
public sealed class DuplicateNodeIdTests
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(2);

    [Fact, AlsoTimed]
    public Task Processes_with_the_same_node_id_never_lead_concurrently_on_Redis() => RunAsync("redis", kills: 1);

    [Theory, AlsoTimed]
    [InlineData("postgres")]
    [InlineData("etcd")]
    [InlineData("file")]
    public Task Processes_with_the_same_node_id_never_lead_concurrently(string store) => RunAsync(store, kills: 3);

    private static async Task RunAsync(string store, int kills)
    {
        await using var cluster = await Cluster.StartAsync(store, LeaseDuration, nodes: 3, sameId: true);
        for (var round = 0; round < kills; round++)
        {
            var injection = await FaultInjection.CreateAsync(
                cluster,
                FaultTable.Find("leader killed"),
                new Random(round),
                isRetry: true,
                timed: TimingBounds.Enforced);
            var killed = injection.Leader.Process.Kill();
            // Restart immediately, while an earlier incarnation of the same node ID still holds the lease.
            await injection.Leader.StartAsync();
            var next = await injection.ExpectNewTermAsync(killed);
            Assert.True(next.Term > injection.Term);
        }

        // A frozen process resumes to find the lease held under its own node ID.
        var frozen = await FaultInjection.CreateAsync(
            cluster, FaultTable.Find("leader frozen for three leases"), new Random(0), timed: TimingBounds.Enforced);
        await frozen.RunAndRestoreAsync();
        await cluster.CheckJobsAsync();
        Assert.True(cluster.Recording.Problems() is [], string.Join('\n', cluster.Recording.Problems()));
    }
}
