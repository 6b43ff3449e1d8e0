using AspireElection.Stores.Redis;
using AspireElection.Testing;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>The server sends only the ledger entries that a read returns.</summary>
public sealed class LedgerTrafficTests : RespServerTests
{
    private const int Entries = 1200;

    private static readonly string s_value = new('x', 200);

    [Theory]
    [InlineData("valkey")]
    [InlineData("valkey without HSCAN")]
    [InlineData("garnet")]
    public async Task A_prefix_read_receives_only_its_entries(string kind)
    {
        var server = await StartAsync<RespServer>(kind == "garnet" ? new GarnetServer() : new ValkeyServer());
        if (kind == "valkey without HSCAN")
            await server.SendAsync("ACL SETUSER default -hscan");
        var received = 0L;
        var proxy = DisposeAfterTest(new TcpProxy(server.Port));
        proxy.ToNode.OnChunk = (_, bytes) => Interlocked.Add(ref received, bytes.Length);
        var store = await StoreAsync($"127.0.0.1:{proxy.Port}");
        var term = await FillAsync(store);
        foreach (var key in (string[])["a*/1", "a*/2", "ab/1", "A*/1"])
            await store.WriteAsync(term, key, "value", default);
        Assert.Equal(Entries, (await store.ReadAsync(Election, "checkpoints/", default)).Count);

        Interlocked.Exchange(ref received, 0);
        for (var read = 0; read < 100; read++)
        {
            Assert.Equal(["a*/1", "a*/2"], (await store.ReadAsync(Election, "a*", default)).Keys.Order());
            Assert.Empty(await store.ReadAsync(Election, "jobs/", default));
        }

        Assert.InRange(Interlocked.Read(ref received), 1, 100_000);
    }

    [Fact]
    public async Task A_checkpoint_is_read_without_scanning_the_ledger()
    {
        var server = await StartAsync(new ValkeyServer());
        var store = await StoreAsync(server.Address);
        await FillAsync(store);
        var partition = new PartitionContext("0", 0, 1, new TestLeadership(1, Election).Leadership, store);
        await server.SendAsync("ACL SETUSER default -hscan -hgetall");

        Assert.Equal(s_value, await partition.ReadCheckpointAsync("1"));
        Assert.Null(await partition.ReadCheckpointAsync("missing"));
    }

    private async Task<Term> FillAsync(RedisStore store)
    {
        // Garnet compiles itself during its first script, which can outlast a request's timeout on busy cores.
        var term = (await AcquireWhenAvailable(store, () => CreateCandidacy("node-1"), "did not respond")).Term;
        for (var key = 0; key < Entries; key++)
            await store.WriteAsync(term, $"checkpoints/{key}", s_value, default);

        return term;
    }
}
