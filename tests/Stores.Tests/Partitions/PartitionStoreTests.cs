using AspireElection.Hosting;
using AspireElection.Jobs;

namespace AspireElection.Tests.Partitions;

/// <summary>Runs a partitioned service or job on each real store that supports it.</summary>
public sealed class PartitionStoreTests
{
    private static readonly string[] Keys =
    [
        "", " ", "\0", "a\0b", "😀", "tenant", "Tenant", "tenant ", "é", "e\u0301", "../up", @"C:\dir/file", "..",
        "plan", "\uFFFF0", "{slot}*%'\"\n", new('k', 1024), new string('k', 1023) + "l",
    ];

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    [InlineData("mariadb")]
    [InlineData("sqlite")]
    [InlineData("file")]
    public async Task Arbitrary_keys_are_spread_paused_resumed_and_handed_over_with_their_checkpoints(string store)
    {
        await using var hosts = new PartitionHosts(store, Keys.Length);
        await hosts.StartAsync(
            election => election.AddPartitionedService<PartitionJournal.Service>(
                (_, _) => Task.FromResult<IEnumerable<string>>(Keys)),
            TestLeases.Short);
        var running = await hosts.UntilEvenAsync();
        Assert.Equal(Keys.Order(StringComparer.Ordinal), running.Keys.Order(StringComparer.Ordinal));

        await hosts.SendAsync(() => hosts.Nodes[1].PauseJobAsync(PartitionHosts.Service));
        await hosts.UntilPausedAsync();
        await hosts.SendAsync(() => hosts.Nodes[2].ResumeJobAsync(PartitionHosts.Service));
        // Every instance has been restarted, so keys that shared a ledger would find each other's checkpoint.
        Assert.All(await hosts.UntilEvenAsync(), instance => Assert.Equal(instance.Key, instance.Value.Found?.Key));

        await hosts.AssertHandoverAsync();
        Assert.Empty(hosts.Journal.Overlaps);
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("postgres")]
    [InlineData("sqlite")]
    public async Task The_unfinished_runs_of_all_keys_are_listed_and_dismissed(string store)
    {
        string[] keys = [.. Keys, .. Enumerable.Range(0, 40).Select(number => $"tenant {number}")];
        var failing = keys.Where((_, index) => index % 3 == 0).Order(StringComparer.Ordinal).ToList();
        await using var hosts = new PartitionHosts(store, keys.Length);
        await hosts.StartAsync(election => election.AddPartitionedJob(
            "bill",
            JobSchedule.Cron("0 0 1 1 *"),
            (_, _) => Task.FromResult<IEnumerable<string>>(keys),
            (context, _) => failing.Contains(context.Partition!.Key) ? throw new IOException() : Task.CompletedTask));
        var node = hosts.Nodes[0];

        await hosts.SendAsync(() => node.RunOccurrenceAsync("bill", new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero)));
        await hosts.UntilAsync("the failed keys are listed", async () => failing.SequenceEqual(await ListAsync()));
        Assert.Equal(failing.Count, Assert.Single(await node.GetJobsAsync()).UnfinishedCount);

        Assert.Equal(failing.Count, await node.DismissUnfinishedRunsAsync("bill", RunFilter.All));
        await hosts.UntilAsync("nothing is listed", async () => (await ListAsync()).Count == 0);

        ValueTask<List<string?>> ListAsync() =>
            node.GetUnfinishedRunsAsync("bill").Select(run => run.Key).Order(StringComparer.Ordinal).ToListAsync();
    }
}
