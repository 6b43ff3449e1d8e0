using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Testing;
using AspireElection.Tests.Partitions;

namespace AspireElection.Tests.Testing;

/// <summary>Tests how an application's test runs a tenant's job, and awaits its result.</summary>
public sealed class TestElectionTenantTests
{
    private static readonly JobSchedule EveryMinute = JobSchedule.Cron("* * * * *");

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

    [Fact]
    public void A_leader_runs_a_due_job_for_the_listed_tenants_until_it_loses() => _cluster.Run(async () =>
    {
        var never = DateTimeOffset.UnixEpoch.AddYears(200);
        var (test, node) = await StartAsync(EveryMinute, [new("north"), new("south"), new("future", Begins: never)]);

        await test.LeadAsync(node);
        await Simulation.Poll.UntilAsync(() => _bills.Count == 2, "both are billed", within: TimeSpan.FromMinutes(2));
        await test.LoseAsync(node);
        await Task.Delay(TimeSpan.FromMinutes(2), Simulation.Poll.Clock);

        Assert.Equal(["north", "south"], _bills.Order());
    });

    [Fact]
    public void A_job_runs_for_the_tenants_that_are_listed_at_the_call() => _cluster.Run(async () =>
    {
        List<PartitionKey> tenants = [new("left")];
        var (test, node) = await StartAsync(JobSchedule.Cron("0 0 1 7 *"), tenants);
        await test.LeadAsync(node);
        tenants.Clear();
        var none = await Assert.ThrowsAsync<InvalidOperationException>(() => test.RunJobAsync(node, "invoices"));

        tenants.AddRange([new("north"), new("ended", Ends: DateTimeOffset.UnixEpoch.AddYears(31))]);
        await test.RunJobAsync(node, "invoices");

        Assert.Contains("returns no key", none.Message, StringComparison.Ordinal);
        Assert.Equal(["north"], _bills);
    });

    [Fact]
    public void A_tenant_that_the_test_assigns_replaces_the_listed_ones() => _cluster.Run(async () =>
    {
        var (test, node) = await StartAsync(JobSchedule.Manual, [new("north"), new("south")]);
        await test.LeadAsync(node);

        await test.AssignPartitionAsync(node, "invoices", "south");
        await test.RunJobAsync(node, "invoices");

        Assert.Equal(["south"], _bills);
    });

    [Fact]
    public void A_failing_key_source_does_not_keep_a_node_from_leading() => _cluster.Run(async () =>
    {
        var (test, node) = await StartAsync();

        await test.LeadAsync(node);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => test.RunJobAsync(node, "invoices"));

        Assert.True(node.IsLeader);
        Assert.Contains("No database.", error.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_blocked_key_source_does_not_hold_back_the_tenants_of_another_job() => _cluster.Run(async () =>
    {
        var test = _cluster.UseTestElection();
        var never = new TaskCompletionSource<IEnumerable<string>>();
        var replica = await _cluster.StartAsync("a", election => election
            .AddPartitionedJob("exports", JobSchedule.Manual, (_, token) => never.Task.WaitAsync(token), BillAsync)
            .AddPartitionedJob("invoices", EveryMinute, 2, BillAsync));

        await test.LeadAsync(replica.Node);

        await Simulation.Poll.UntilAsync(() => _bills.Count == 2, "both are billed", within: TimeSpan.FromMinutes(2));
        Assert.Equal(["0", "1"], _bills.Order());
    });

    [Fact]
    public void The_listed_tenants_move_to_the_next_leader() => _cluster.Run(async () =>
    {
        var test = _cluster.UseTestElection();
        var first = await _cluster.StartAsync("a", AddInvoices("a"));
        var second = await _cluster.StartAsync("b", AddInvoices("b"));
        await test.LeadAsync(first.Node);

        await test.LeadAsync(second.Node);

        await Simulation.Poll.UntilAsync(() => _bills.Count == 2, "both are billed", within: TimeSpan.FromMinutes(2));
        Assert.Equal(["b north", "b south"], _bills.Order());

        Action<ElectionBuilder> AddInvoices(string id) => election => election.AddPartitionedJob(
            "invoices",
            EveryMinute,
            (_, _) => Task.FromResult<IEnumerable<string>>(["north", "south"]),
            (context, _) =>
            {
                _bills.Add($"{id} {context.Partition!.Key}");
                return Task.CompletedTask;
            });
    });

    private async Task<(TestElection Test, Candidate Node)> StartAsync(JobSchedule schedule, List<PartitionKey> tenants)
    {
        var test = _cluster.UseTestElection();
        var replica = await _cluster.StartAsync("a", election => election.AddPartitionedJob(
            "invoices", schedule, (_, _) => Task.FromResult<IEnumerable<PartitionKey>>([.. tenants]), BillAsync));
        return (test, replica.Node);
    }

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
