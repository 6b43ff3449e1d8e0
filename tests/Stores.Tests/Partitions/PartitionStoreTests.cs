using AspireElection.Hosting;

namespace AspireElection.Tests.Partitions;

/// <summary>Runs a partitioned service on each real store that supports it.</summary>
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
}
