using AspireElection.Fencing;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;
using StackExchange.Redis.KeyspaceIsolation;

namespace AspireElection.Tests.Redis;

/// <summary>Two unrelated applications share one Redis server.</summary>
public sealed class KeyPrefixTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task Stores_with_different_key_prefixes_elect_separate_leaders_and_write_only_prefixed_keys()
    {
        using var client = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true");
        await using var shop = new RedisStore(client, BootClock.Instance) { KeyPrefix = "shop:" };
        await using var bank = new RedisStore(client, BootClock.Instance) { KeyPrefix = "bank:" };
        var held = await shop.AcquireAsync(CreateCandidacy("a"), TestCancellation);
        await bank.AcquireAsync(CreateCandidacy("b"), TestCancellation);
        await shop.HeartbeatAsync(
            new Member(Election, new CandidateId("a", "1"), Role.Leader, 0, null, 0), TestCancellation);
        await shop.WriteAsync(held.Term, "key", "value", TestCancellation);
        Assert.Empty(await bank.ListAsync(Election, TestCancellation));

        // The waiter is notified on a pub/sub channel that also has the store's key prefix.
        var waiting = shop.AcquireAsync(CreateCandidacy("c"), TestCancellation).AsTask();
        await Wait.UntilAsync(
            async () => await client.GetDatabase().SortedSetLengthAsync($"shop:election:{{{Election}}}:line") == 1,
            "the follower is in the queue");
        await shop.ReleaseAsync(held.Term, TestCancellation);
        var next = await waiting.WaitAsync(WaitTimeout);

        var prefixed = client.GetDatabase().WithKeyPrefix("shop:");
        await RedisFence.SetAsync(prefixed, next.Term, "report", "new");
        await Assert.ThrowsAsync<StaleTermException>(() => RedisFence.SetAsync(prefixed, held.Term, "report", "old"));
        Assert.All(client.GetServers()[0].Keys(), key => Assert.Matches("^(shop|bank):", key.ToString()));
    }
}
