using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.AspNetCore;

/// <summary>Tests the routes of the admin API that run and dismiss an occurrence.</summary>
[Suite(TestSuite.Smoke)]
public sealed class OccurrenceApiTests : IAsyncDisposable
{
    private const string Night = "scheduledTime=2020-01-01T02:00:00Z";

    private readonly Replicas _replicas = new();
    private readonly ConcurrentQueue<string> _runs = [];

    public ValueTask DisposeAsync() => _replicas.DisposeAsync();

    [Fact]
    public async Task An_occurrence_runs_for_one_partition_or_all_and_its_failure_can_be_dismissed()
    {
        var replica = await StartAsync();

        Assert.Equal(202, await PostAsync(replica, $"invoices/partitions/run-occurrence?key=1&{Night}"));
        await UntilUnfinishedAsync(replica, "1");
        Assert.Equal(["1 2020"], _runs);
        Assert.Equal(202, await PostAsync(replica, $"invoices/run-occurrence?{Night}"));
        await Wait.UntilAsync(() => _runs.Count == 4, "all partitions have run");
        await UntilUnfinishedAsync(replica, "012");

        Assert.Equal(202, await PostAsync(replica, $"invoices/partitions/dismiss?key=0&{Night}"));
        await UntilUnfinishedAsync(replica, "12");
        Assert.Equal(202, await PostAsync(replica, $"invoices/dismiss?{Night}"));
        await UntilUnfinishedAsync(replica, "");
        Assert.Equal(409, await PostAsync(replica, $"invoices/dismiss?{Night}"));
    }

    [Fact]
    public async Task A_wrong_time_job_key_or_user_is_refused()
    {
        var replica = await StartAsync();
        (string Command, int Status)[] refused =
        [
            ("invoices/run-occurrence", 400),
            ("invoices/run-occurrence?scheduledTime=2020-01-01T02:00:00", 400),
            ("invoices/run-occurrence?scheduledTime=2020-01-01T03:00:00Z", 400),
            ("invoices/run-occurrence?scheduledTime=2199-01-01T02:00:00Z", 400),
            ($"invoices/run-occurrence?key=1&{Night}", 400),
            ($"invoices/dismiss?key=1&{Night}", 400),
            ($"invoices/partitions/run-occurrence?{Night}", 400),
            ($"invoices/partitions/run-occurrence?key=0&key=1&{Night}", 400),
            ($"invoices/partitions/run-occurrence?key=&{Night}", 404),
            ($"invoices/partitions/run-occurrence?key=3&{Night}", 404),
            ($"report/run-occurrence?{Night}", 400),
            ($"other/run-occurrence?{Night}", 404),
        ];

        foreach (var (command, status) in refused)
            Assert.Equal((command, status), (command, await PostAsync(replica, command)));

        await _replicas.SignInAsync(replica, "customer");
        Assert.Equal(403, await PostAsync(replica, $"invoices/run-occurrence?{Night}"));
        Assert.Empty(_runs);
    }

    private static Task UntilUnfinishedAsync(Replicas.Replica replica, string keys) => Wait.UntilAsync(
        async () =>
        {
            var map = await replica.Node.GetPartitionsAsync("invoices");
            var states = await map.ReadStatesAsync(_ => true, default);
            var listing = states.Where(each => each.State?.UnfinishedRuns.Count > 0);
            return string.Concat(listing.Select(each => each.Partition.Key)) == keys;
        },
        $"the partitions with an unfinished run are '{keys}'");

    private async Task<Replicas.Replica> StartAsync()
    {
        _replicas.Extend = election =>
            election.AddPartitionedJob("invoices", JobSchedule.Cron("0 2 1 1 *"), 3, (context, _) =>
            {
                _runs.Enqueue($"{context.Partition!.Key} {context.ScheduledTime.Year}");
                throw new IOException("No route.");
            });
        var replica = await _replicas.StartLeaderAsync("one");
        await _replicas.SignInAsync(replica);
        return replica;
    }

    private async Task<int> PostAsync(Replicas.Replica replica, string command) =>
        (await _replicas.PostAsync(replica, $"shop/jobs/{command}")).Status;
}
