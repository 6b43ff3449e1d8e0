using System.Collections.Concurrent;
using System.Text.Json.Nodes;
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
    public async Task Unfinished_runs_are_listed_retried_and_dismissed_by_range_and_key()
    {
        var replica = await StartAsync();
        await PostAsync(replica, $"invoices/run-occurrence?{Night}");
        await PostAsync(replica, "invoices/run-occurrence?scheduledTime=2021-01-01T02:00:00Z");
        await Wait.UntilAsync(async () => (await ListAsync("")).Split(' ').Length == 6, "all have failed");
        _runs.Clear();

        var retry = await _replicas.PostAsync(replica, "shop/jobs/invoices/unfinished/retry?key=1");
        Assert.Equal((202, true), (retry.Status, retry.Text.Contains("Unfinished runs: 2.", StringComparison.Ordinal)));
        await Wait.UntilAsync(() => _runs.SequenceEqual(["1 2020", "1 2021"]), "the key's runs are retried");
        Assert.Equal(202, await PostAsync(replica, "invoices/unfinished/dismiss?through=2020-06-01T00:00:00Z"));
        await Wait.UntilAsync(async () => await ListAsync("") == "0:2021 1:2021 2:2021", "the first year is dismissed");

        Assert.Equal("2:2021", await ListAsync("?key=2&from=2021-01-01T03:00:00%2B01:00"));
        Assert.Equal(409, await PostAsync(replica, "invoices/unfinished/retry?through=2020-06-01T00:00:00Z"));

        async Task<string> ListAsync(string query)
        {
            var address = new Uri(replica.Root, $"shop/jobs/invoices/unfinished{query}");
            var runs = JsonNode.Parse(await _replicas.Http.GetStringAsync(address))!.AsArray();
            return string.Join(' ', runs.Select(run => $"{run!["key"]}:{$"{run["scheduledTime"]}"[..4]}"));
        }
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
            ($"invoices/unfinished/dismiss?{Night}", 400),
            ("invoices/unfinished/dismiss?from=", 400),
            ("invoices/unfinished/dismiss?key=0&key=1", 400),
            ("invoices/unfinished/retry?from=2021-01-01T00:00:00Z&through=2020-01-01T00:00:00Z", 400),
            ("invoices/unfinished/retry?key=3", 404),
            ("other/unfinished/retry", 404),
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
