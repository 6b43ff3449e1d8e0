using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Partitions;

/// <summary>Tests which partitions a run request covers, and what a partitioned service writes.</summary>
public sealed class PartitionRequestTests
{
    private readonly Cluster _cluster = new();
    private readonly ConcurrentQueue<string> _runs = new();
    private string[]? _tenants = ["a"];

    [Fact]
    public void A_request_covers_exactly_the_keys_that_are_listed_when_it_is_made() => _cluster.Run(async () =>
    {
        var replica = await _cluster.StartAsync("one", AddPartitioned);
        await SettleAsync();

        _tenants = ["a", "b"];
        await replica.Node.RunJobAsync("invoices");
        _tenants = ["a", "b", "c"];
        await SettleAsync();
        await _cluster.StartAsync("two", AddPartitioned);
        await SettleAsync();

        Assert.Equal(["a", "b"], _runs.Order());
    });

    [Fact]
    public void A_request_that_the_leader_has_served_does_not_run_the_partitions_of_a_later_build() =>
        _cluster.Run(async () =>
        {
            var old = await _cluster.Create("old", e => e.AddLeaderJob("invoices", JobSchedule.Manual, RecordAsync))
                .LeadAsync();
            await old.Node.RunJobAsync("invoices");
            await Poll.UntilAsync(() => !_runs.IsEmpty, "the leader runs the job");
            await old.Host.StopAsync();

            await _cluster.StartAsync("new", AddPartitioned);
            await SettleAsync();

            Assert.Equal(["leader"], _runs);
        });

    [Fact]
    public void A_request_of_an_earlier_release_runs_only_the_partitions_that_existed() => _cluster.Run(async () =>
    {
        var replica = await _cluster.StartAsync("one", AddPartitioned);
        await SettleAsync();

        await replica.Node.Work.Operator.Store.WriteAsync(
            (term, _) => [("run/invoices", $"{term.Token}")], default);
        await SettleAsync();
        _tenants = ["a", "b"];
        await SettleAsync();
        await replica.Host.StopAsync();
        await _cluster.StartAsync("two", AddPartitioned);
        await SettleAsync();

        Assert.Equal(["a"], _runs);
    });

    [Fact]
    public void A_node_without_the_job_requests_the_keys_of_the_plan() => _cluster.Run(async () =>
    {
        await _cluster.StartAsync("one", AddPartitioned);
        var admin = await _cluster.StartAsync("admin", _ => { });
        await SettleAsync();

        await admin.Node.RunJobAsync("invoices");
        _tenants = ["a", "b"];
        await SettleAsync();

        Assert.Equal(["a"], _runs);
    });

    [Fact]
    public void A_request_is_refused_if_the_key_source_fails() => _cluster.Run(async () =>
    {
        var replica = await _cluster.StartAsync("one", AddPartitioned);
        await SettleAsync();

        _tenants = null;
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => replica.Node.RunJobAsync("invoices"));
        await SettleAsync();

        Assert.EndsWith("its key source failed: The tenants are unavailable.", error.Message, StringComparison.Ordinal);
        Assert.Empty(_runs);
    });

    [Fact]
    public void A_planned_move_of_a_services_partitions_neither_reads_nor_writes_their_ledgers() =>
        _cluster.Run(async () =>
        {
            var store = new InterceptedStore(_cluster.Store);
            _cluster.Store = store;
            var first = await _cluster.StartAsync("one", 8);
            await _cluster.UntilCountsAsync(8);
            List<string> requests = [];
            (store.OnRead, store.OnWrite) = (requests.Add, requests.Add);

            await _cluster.StartAsync("two", 8);
            await _cluster.UntilCountsAsync(4, 4);
            await first.Host.StopAsync();
            await _cluster.UntilCountsAsync(8);

            Assert.NotEmpty(requests);
            Assert.DoesNotContain(requests, election => char.IsAsciiDigit(election[^1]));
        });

    private void AddPartitioned(ElectionBuilder election) => election.AddPartitionedJob(
        "invoices",
        JobSchedule.Manual,
        (_, _) => Task.FromResult<IEnumerable<string>>(
            _tenants ?? throw new IOException("The tenants are unavailable.")),
        RecordAsync,
        options => options.KeyRefreshPeriod = TimeSpan.FromSeconds(5));

    private Task RecordAsync(JobContext context, CancellationToken stopping)
    {
        _runs.Enqueue(context.Partition?.Key ?? "leader");
        return Task.CompletedTask;
    }

    private Task SettleAsync() => _cluster.World.DelayAsync(TimeSpan.FromSeconds(100));
}
