using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>
/// A leader on the same machine is replaced immediately if its process exits, long before its lease expires. A leader
/// that is only frozen is not.
/// </summary>
[Suite(TestSuite.Faults)]
public sealed class DeadLeaderTests(ITestOutputHelper output)
{
    private const string ShowsInformation = "Logging__Console__LogLevel__Default=Information";

    private static readonly TimeSpan s_leaseDuration = TimeSpan.FromMinutes(2);

    /// <summary>
    /// The maximum failover time on an idle machine. On a busy machine the limit is higher, but still far below the
    /// lease duration.
    /// </summary>
    private static readonly TimeSpan s_immediateFailover = TimeSpan.FromSeconds(2);

    [Theory, AlsoTimed]
    [InlineData("redis")]
    [InlineData("postgres")]
    [InlineData("quorum")]
    public Task A_killed_leader_is_replaced_immediately_but_a_killed_successor_only_after_lease_expiry(string store) =>
        KillTwoAsync(store);

    [Theory, AlsoTimed]
    [InlineData("file")]
    [InlineData("etcd")]
    public Task On_the_file_and_etcd_stores_only_the_first_of_two_killed_leaders_is_replaced_immediately(
        string store) =>
        KillTwoAsync(store);

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    public async Task A_leader_that_shuts_down_hands_over_long_before_its_lease_expires(string store)
    {
        await using var cluster = await Cluster.StartAsync(store, s_leaseDuration, nodes: 2);
        var old = await cluster.WaitForLeaderAsync();
        old.Process.Terminate();
        await old.Process.WaitForExitAsync();
        Assert.NotSame(old, await cluster.WaitForLeaderAsync(TimingBounds.Generous));
        Assert.Empty(cluster.Recording.Violations());
    }

    [Fact]
    public async Task A_frozen_leader_is_not_treated_as_an_exited_process()
    {
        await using var cluster = await Cluster.StartAsync("file", s_leaseDuration);
        var frozen = await cluster.WaitForLeaderAsync();
        frozen.Process.Freeze();
        await Assert.ThrowsAsync<TimeoutException>(() => cluster.WaitForLeaderAsync(s_immediateFailover));
        frozen.Process.Resume();
        Assert.Same(frozen, await cluster.WaitForLeaderAsync());
    }

    private async Task KillTwoAsync(string store)
    {
        // A group of five peers keeps its majority after two are killed.
        await using var cluster = await Cluster.StartAsync(
            store, s_leaseDuration, store == "quorum" ? 5 : 3, variables: ShowsInformation);
        var dead = await cluster.WaitForLeaderAsync();
        var killed = dead.Process.Kill();
        await dead.Process.WaitForExitAsync();
        var next = await cluster.WaitForLeaderAsync();
        var after = RunClock.Now - killed;
        output.WriteLine($"{store}: {after.TotalMilliseconds:0} ms");
        TimingBounds.AssertAtMost(s_immediateFailover, after, "The failover");
        Assert.NotSame(dead, next);
        await Wait.UntilAsync(
            () => cluster.Nodes.SelectMany(ListEarlyFailovers).Any(), "a node logs its early failover");

        // Whatever killed one leader may kill the next, so a node that has replaced the first waits for the lease. A
        // slow node may have seen the successor before the exit, and has then replaced none.
        var secondTerm = $"term {next.Process.LastStatus!.Term} ";
        next.Process.Kill();
        await next.Process.WaitForExitAsync();
        var error = await Record.ExceptionAsync(() => cluster.WaitForLeaderAsync(s_immediateFailover));

        if (error is null)
        {
            await Wait.UntilAsync(
                () => cluster.Nodes.SelectMany(ListEarlyFailovers)
                    .Any(line => line.Contains(secondTerm, StringComparison.Ordinal)),
                "a node logs the second early failover");
        }
        else
        {
            Assert.IsType<TimeoutException>(error);
        }

        Assert.All(cluster.Nodes, node => Assert.InRange(ListEarlyFailovers(node).Count(), 0, 1));
    }

    private static IEnumerable<string> ListEarlyFailovers(Node node) => node.Process.Output.Concat(node.Process.Errors)
        .Where(line => line.Contains("without waiting for it to expire", StringComparison.Ordinal));
}
