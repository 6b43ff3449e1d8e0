using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using NSubstitute;
using StackExchange.Redis;

namespace AspireElection.Tests.Caching;

/// <summary>Every poll in these tests comes after their bounds, so only a message can deliver a refresh.</summary>
public sealed class CacheNotificationTests(RedisServer redis) : IClassFixture<RedisServer>
{
    private const string Key = "election:{shop}:cache:price";

    [Fact]
    public async Task A_refresh_reaches_all_replicas_with_the_documented_permissions()
    {
        await using var admin = await ConnectionMultiplexer.ConnectAsync(redis.AdminConnectionString);
        var user = $"SETUSER cache on >secret {RedisErrors.Permissions}";
        await admin.GetDatabase().ExecuteAsync("ACL", [.. user.Split(' ')]);

        await AssertRefreshSpreadsAsync($"127.0.0.1:{redis.Port},user=cache,password=secret,defaultDatabase=1");
    }

    [Fact]
    public async Task A_refresh_reaches_all_replicas_on_Garnet()
    {
        await using var garnet = new GarnetServer();
        await garnet.StartAsync();

        await AssertRefreshSpreadsAsync($"127.0.0.1:{garnet.Port},channelPrefix=app:");
    }

    [Fact]
    public async Task A_check_counts_as_a_use_of_the_value_and_keeps_its_expiry()
    {
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        var database = client.GetDatabase();
        var shared = new RedisSharedValue(new(() => client, ""), "shop", "price", NullLogger.Instance);
        var value = new StoredValue(new(1, 1), TimeSpan.FromHours(1), "[5]"u8.ToArray());
        await shared.WriteAsync(new("shop", new("node", "first"), 1), value, default);
        var dump = await database.KeyDumpAsync(Key);
        await database.ExecuteAsync("RESTORE", Key, 600_000, dump!, "REPLACE", "IDLETIME", 1000);

        await shared.ReadAsync(withJson: false, default);

        Assert.InRange((await database.KeyIdleTimeAsync(Key))!.Value.TotalSeconds, 0, 60);
        Assert.InRange((await database.KeyTimeToLiveAsync(Key))!.Value.TotalMinutes, 9, 10);
    }

    [Fact]
    public async Task A_stopped_cache_leaves_no_handler_on_the_client_of_the_application()
    {
        var client = Substitute.For<IConnectionMultiplexer>();
        var shared = new RedisSharedValue(new(() => client, ""), "shop", "price", NullLogger.Instance);
        using var stopping = new CancellationTokenSource();
        await shared.TrySubscribeAsync(_ => { }, () => { }, stopping.Token);

        await stopping.CancelAsync();

        var added = Assert.Single(HandlersOf("add_ConnectionRestored"));
        Assert.Equal([added], HandlersOf("remove_ConnectionRestored"));

        IEnumerable<object?> HandlersOf(string accessor) => client.ReceivedCalls()
            .Where(call => call.GetMethodInfo().Name == accessor)
            .Select(call => call.GetArguments()[0]);
    }

    internal static async Task AssertRefreshSpreadsAsync(string connectionString)
    {
        var price = 5;
        await using var store = new InProcessStore();
        await using var leader = await Create("leader").LeadAsync();
        await leader.WaitForAsync("price");
        await using Replica editor = await Create("editor").StartAsync(), other = await Create("other").StartAsync();
        await Task.WhenAll(CacheOf(editor).GetAsync().AsTask(), CacheOf(other).GetAsync().AsTask());

        price = 6;

        Assert.Equal(6, await CacheOf(editor).RefreshAsync());
        await Wait.UntilAsync(
            async () => await CacheOf(other).GetAsync() == 6, "the other follows", within: TimeSpan.FromSeconds(20));

        Replica Create(string node) => new(
            node,
            store,
            election => election.AddCacheWarming("price", TimeSpan.FromHours(1), (_, _) => Task.FromResult(price))
                .Services.AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect(connectionString)),
            options => options.RetryPeriod = TimeSpan.FromMinutes(2));
    }

    private static WarmCache<int> CacheOf(Replica replica) =>
        replica.Host.Services.GetRequiredService<WarmCache<int>>();
}
