using AspireElection.Conformance;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>A base for tests that start their own servers.</summary>
public abstract class RespServerTests : StoreTestBase
{
    protected async Task<T> StartAsync<T>(T server)
        where T : RespServer
    {
        await DisposeAfterTest(server).StartAsync();
        return server;
    }

    protected async Task<RedisStore> StoreAsync(string connectionString, string keyPrefix = "")
    {
        var connection = DisposeAfterTest(await ConnectionMultiplexer.ConnectAsync(connectionString));
        return DisposeAfterTest(new RedisStore(connection, Clock) { KeyPrefix = keyPrefix });
    }

    protected string Key(string name) => $"election:{{{Election}}}:{name}";

    protected Task UntilQueuedAsync(RespServer server) => server.UntilRespondsAsync($"ZCARD {Key("line")}", ":1");
}
