using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Partitions;

namespace AspireElection.Tests.Testing;

/// <summary>Tests how an application's test runs a tenant's job, and awaits its result.</summary>
public sealed class TestElectionTenantTests
{
    private readonly Cluster _cluster = new();
    private readonly List<string> _bills = [];

    [Fact]
    public void One_tenant_runs_without_a_leader_and_returns_its_own_result() => _cluster.Run(async () =>
    {
        var (test, node) = await StartAsync();

        var north = await test.RunPartitionAsync(node, "invoices", "north");
        var closed = await test.RunPartitionAsync(node, "invoices", "closed");

        Assert.Equal(["north"], _bills);
        Assert.Equal(("done", null), (north.LastRuns[^1].Outcome, north.LastError));
        Assert.Equal((LeaderJobStatus.Failed, "No account."), (closed.Status, closed.LastError));
        Assert.True(await node.GetJobsAsync() is [{ Partitions: { Count: 2, Failed: 1 } }]);
    });

    [Fact]
    public void A_job_runs_for_all_assigned_tenants_and_returns_a_failure_first() => _cluster.Run(async () =>
    {
        var (test, node) = await StartAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => test.RunJobAsync(node, "invoices"));
        foreach (var key in (string[])["basel", "closed", "north"])
            await test.AssignPartitionAsync(node, "invoices", key);

        var state = await test.RunJobAsync(node, "invoices");

        Assert.Equal(["basel", "north"], _bills.Order());
        Assert.Equal("No account.", state.LastError);
    });

    [Fact]
    public void A_wait_covers_only_the_assigned_tenants() => _cluster.Run(async () =>
    {
        var (test, node) = await StartAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => node.WaitForJobAsync("invoices"));
        await test.AssignPartitionAsync(node, "invoices", "south");
        await test.AssignPartitionAsync(node, "invoices", "north");
        await test.RevokePartitionAsync(node, "invoices", "south");

        await node.RunJobAsync("invoices");
        await node.WaitForJobAsync("invoices");

        Assert.Equal(["north"], _bills);
    });

    private async Task<(TestElection Test, Candidate Node)> StartAsync()
    {
        var test = _cluster.UseTestElection();
        var replica = await _cluster.StartAsync("a", election => election.AddPartitionedJob(
            "invoices", JobSchedule.Manual, (_, _) => throw new IOException("No database."), BillAsync));
        return (test, replica.Node);
    }

    private async Task BillAsync(JobContext context, CancellationToken token)
    {
        await Task.Delay(TimeSpan.FromSeconds(5), Simulation.Poll.Clock, token);
        _bills.Add(context.Partition!.Key == "closed" ? throw new IOException("No account.") : context.Partition.Key);
    }
}
