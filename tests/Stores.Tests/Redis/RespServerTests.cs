using AspireElection.Conformance;
using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>A base for tests that start their own servers.</summary>
public abstract class RespServerTests : StoreFacts
{
    protected async Task<T> StartAsync<T>(T server)
        where T : RespServer
    {
        await Keep(server).StartAsync();
        return server;
    }

    protected async Task<RedisStore> StoreAsync(string connectionString, string keyPrefix = "")
    {
        var connection = Keep(await ConnectionMultiplexer.ConnectAsync(connectionString));
        return Keep(new RedisStore(connection, Clock) { KeyPrefix = keyPrefix });
    }

    protected string Key(string name) => $"election:{{{Election}}}:{name}";

    protected Task UntilQueuedAsync(RespServer server) => server.UntilRespondsAsync($"ZCARD {Key("line")}", ":1");
}
