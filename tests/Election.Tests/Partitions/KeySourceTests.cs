using AspireElection.Hosting;
using AspireElection.Partitions;
using AspireElection.Tests.Hosting;
using Relay = AspireElection.Tests.Partitions.Cluster.Relay;

namespace AspireElection.Tests.Partitions;

public sealed class KeySourceTests
{
    private readonly Cluster _cluster = new();
    private Func<IEnumerable<string>> _list = () => ["acme", "globex"];

    [Fact]
    public void Added_keys_start_and_removed_keys_stop_without_restarting_the_others() => _cluster.Run(async () =>
    {
        await StartAsync("a");
        await UntilRunningAsync("acme", "globex");
        var (kept, removed) = (_cluster.Running["globex"], _cluster.Running["acme"]);
        await removed.WriteCheckpointAsync("position", "7");

        _list = () => ["globex", "initech", "initech", "umbrella"];
        await UntilRunningAsync("globex", "initech", "umbrella");
        Assert.Same(kept, _cluster.Running["globex"]);
        Assert.Equal((2, 3), (_cluster.Running["umbrella"].Index, _cluster.Running["umbrella"].Count));

        _list = () => [];
        await UntilRunningAsync();
        _list = () => ["acme"];
        await UntilRunningAsync("acme");
        Assert.Equal("7", await _cluster.Running["acme"].ReadCheckpointAsync("position"));
    });

    [Fact]
    public void Any_text_is_a_key() => _cluster.Run(async () =>
    {
        string[] keys = ["", " ", "a", "A", "../x", "a|b\n\0\"", "é", "e\u0301", "🙂", "plan", new('x', 1024)];
        _list = () => keys;
        var replica = await StartAsync("a");
        await StartAsync("b");

        await _cluster.UntilCountsAsync(5, 6);
        await UntilRunningAsync(keys);
        var map = await replica.UntilMapAsync(m => m.Partitions.Count == keys.Length);

        Assert.All(keys, key => Assert.Equal(key, map.Find(key)!.Key));
        Assert.Null(map.Find("unknown"));
    });

    [Theory]
    [InlineData("throws", "The database is down.")]
    [InlineData("throws while listing", "The database is down.")]
    [InlineData("null", "returned null")]
    [InlineData("null key", "returned null as a key")]
    [InlineData("long key", "a key of 1025 characters; allowed: at most 1024")]
    [InlineData("half a pair", "half of a surrogate pair")]
    [InlineData("endless", "more keys than the 4096 that fit")]
    [InlineData("large", "exceed 512 KiB")]
    public void A_failing_source_changes_nothing_and_is_reported_until_it_recovers(string fault, string expected) =>
        _cluster.Run(async () =>
        {
            var replica = await StartAsync("a");
            await UntilRunningAsync("acme", "globex");

            _list = () => fault switch
            {
                "throws" => throw new IOException("The database is down."),
                "throws while listing" =>
                    Enumerable.Range(0, 2).Select(i => i == 0 ? "new" : throw new IOException("The database is down.")),
                "null" => null!,
                "null key" => ["new", null!],
                "long key" => [new('x', 1025)],
                "half a pair" => ["\ud83d"],
                "endless" => Enumerable.InfiniteSequence(0, 1).Select(i => $"{i}"),
                _ => Enumerable.Range(0, 600).Select(i => $"{i}".PadRight(1000)),
            };

            await replica.UntilDegradedAsync(expected);
            Assert.Equal(2, _cluster.Starts);
            Assert.Equal(["acme", "globex"], _cluster.Running.Keys.Order());
            _list = () => ["acme"];
            await UntilRunningAsync("acme");
            await replica.UntilMapAsync(map => map.Problems.Count == 0);
            Assert.Single(
                replica.Log, line => line.Contains("the key source of 'Relay' failed", StringComparison.Ordinal));
        });

    [Fact]
    public void The_stored_keys_run_after_a_restart_although_the_source_fails() => _cluster.Run(async () =>
    {
        var first = await StartAsync("a");
        await UntilRunningAsync("acme", "globex");
        await first.Host.StopAsync();
        _list = () => throw new IOException("The database is down.");

        await StartAsync("b");

        await UntilRunningAsync("acme", "globex");
    });

    [Fact]
    public void Another_node_lists_the_keys_if_the_source_fails_only_on_the_planning_node() => _cluster.Run(async () =>
    {
        var broken = await _cluster.Create(
            "a",
            election => election.AddPartitionedService<Relay>((_, _) => throw new IOException("Access is denied.")),
            options => options.LeaseDuration = Replica.DefaultLeaseDuration).StartAsync();
        await broken.UntilDegradedAsync("Access is denied.");

        var healthy = await StartAsync("b");

        await healthy.UntilMapAsync(map => map.Partitions
            .Where(p => p.Status == PartitionStatus.Running).Select(p => p.Key).Order()
            .SequenceEqual(["acme", "globex"]));
    });

    private Task<Replica> StartAsync(string node) => _cluster.StartAsync(node, election =>
        election.AddPartitionedService<Relay>(
            (_, _) => Task.FromResult(_list()), options => options.KeyRefreshPeriod = TimeSpan.FromSeconds(5)));

    private Task UntilRunningAsync(params string[] keys) =>
        _cluster.UntilAsync(() => keys.ToHashSet().SetEquals(_cluster.Running.Keys), $"{keys.Length} keys run");
}
