using AspireElection.Caching;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Tests the requests that are pending when the client abandons an unresponsive connection.</summary>
public sealed class DroppedRequestTests(RedisServer server) : RedisTests(server)
{
    [Theory]
    [InlineData("cache")]
    [InlineData("store")]
    public async Task A_dropped_request_is_an_outage_and_a_canceled_one_stays_canceled(string caller)
    {
        var proxy = DisposeAfterTest(new TcpProxy(Server.Port));
        await using var client = await ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{proxy.Port},password={Server.Password},asyncTimeout=1000");
        var cache = new RedisSharedValue(new(() => client, ""), Election, "price", NullLogger.Instance);
        var store = Store(client);
        await Until(async () => await TryReadAsync(default) is null, "the server responds");
        proxy.BlackHole();

        using var cancellation = new CancellationTokenSource();
        var canceled = TryReadAsync(cancellation.Token);
        await cancellation.CancelAsync();
        List<Task<Exception?>> requests = [];
        await Wait.UntilAsync(
            () =>
            {
                requests.Add(TryReadAsync(default));
                return !client.IsConnected;
            },
            "the client abandons the connection",
            within: TimeSpan.FromMinutes(1));

        Assert.IsAssignableFrom<OperationCanceledException>(await canceled);
        foreach (var error in await Task.WhenAll(requests))
            Assert.Contains($"127.0.0.1:{proxy.Port}", Assert.IsType<StoreUnavailableException>(error).Message);

        async Task<Exception?> TryReadAsync(CancellationToken token) => await Record.ExceptionAsync(() =>
            caller == "cache"
                ? cache.ReadAsync(withJson: false, token)
                : store.ReadAsync(Election, "", token).AsTask());
    }
}
