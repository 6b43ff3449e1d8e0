using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Partitions;

public sealed class PartitionLogTests
{
    private readonly Cluster _cluster = new();

    [Fact]
    public void A_partition_that_is_lost_without_a_handover_is_logged() => _cluster.Run(async () =>
    {
        var test = _cluster.UseTestElection();
        var replica = await _cluster.StartAsync("a", 4);
        await test.AssignPartitionAsync(replica.Node, "Relay", "2");

        await test.RevokePartitionAsync(replica.Node, "Relay", "2");

        await replica.UntilLoggedAsync("this node lost 1 partitions of 'Relay' without a handover");
    });

    [Fact]
    public void A_store_that_refuses_only_the_plan_is_reported_once_until_it_recovers() => _cluster.Run(async () =>
    {
        var store = new InterceptedStore(_cluster.Store)
        {
            OnRead = FailFor("..plan", new StoreUnavailableException("The key is not permitted.")),
        };
        _cluster.Store = store;

        var replica = await _cluster.StartAsync("a", 4);

        await replica.UntilDegradedAsync("The key is not permitted.");
        store.OnRead = null;
        await _cluster.UntilCountsAsync(4);
        Assert.Single(
            replica.Log, line => line.Contains("cannot report or acquire partitions", StringComparison.Ordinal));
    });

    [Fact]
    public void A_job_that_cannot_run_because_its_ledger_is_damaged_is_logged_with_its_key() => _cluster.Run(async () =>
    {
        var damaged = new StoreUnavailableException("The ledger is damaged.") { IsUnsuitable = true };
        _cluster.Store = new InterceptedStore(_cluster.Store) { OnRead = FailFor("..1", damaged) };

        var replica = await _cluster.StartAsync("a", election =>
            election.AddPartitionedJob("invoices", JobSchedule.Manual, 2, (_, _) => Task.CompletedTask));

        await replica.UntilLoggedAsync("The ledger is damaged.");
        Assert.Single(replica.Log, line => line.Contains("Partition '1' of 'invoices'", StringComparison.Ordinal));
    });

    private static Action<string> FailFor(string suffix, Exception error) => election =>
    {
        if (election.EndsWith(suffix, StringComparison.Ordinal))
            throw error;
    };
}
