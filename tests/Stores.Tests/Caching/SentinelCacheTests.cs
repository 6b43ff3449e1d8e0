using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Redis;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using NSubstitute;
using StackExchange.Redis;

namespace AspireElection.Tests.Caching;

/// <summary>A cache whose client uses Sentinel. The election is on another store, so it cannot help.</summary>
public sealed class SentinelCacheTests : RespServerTests
{
    private const string ValueKey = "app:election:{shop}:cache:price";

    private readonly CapturingLogger _log = new(LogLevel.Warning);
    private volatile string _price = "old";

    [Fact]
    public async Task A_cache_writes_and_reads_on_the_new_primary_while_the_old_one_still_accepts_writes()
    {
        var redis = DisposeAfterTest(new SentinelDeployment());
        await redis.StartAsync();
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        using var host = CreateHost(client);
        var node = host.GetElection("shop");
        await host.StartAsync();
        await redis.Replica.UntilRespondsAsync($"GET {ValueKey}", "old");
        // Sentinel would otherwise demote the old primary after about ten seconds.
        await redis.Primary.SendAsync("ACL SETUSER default -slaveof -replicaof");
        await redis.FailOverAsync();

        _price = "new";
        await node.RunJobAsync("price");

        await redis.Primary.UntilRespondsAsync($"GET {ValueKey}", "new");
        Assert.Contains("old", await redis.Replica.SendAsync($"GET {ValueKey}"));

        // Standby could otherwise cancel the run before the response to its write has arrived.
        var cache = host.Services.GetRequiredService<WarmCache<string>>();
        await Until(async () => await cache.GetAsync() == "new", "the replica serves its own write");
        node.Standby = true;
        await Until(() => !node.IsLeader, "the node stops loading");
        var description = new ContractDescription(ReflectedContract.Extended<string>()).Text;
        var laterVersion = $"{long.MaxValue}:1:{long.MaxValue}:contract={description}";
        await redis.Primary.SendAsync($"MSET {ValueKey} \"newer\" {ValueKey}:version {laterVersion}");

        await Until(
            async () =>
            {
                var served = await cache.GetAsync();
                Assert.NotEqual("old", served);
                return served == "newer";
            },
            "the replica serves the value of the new primary");
        Assert.DoesNotContain(_log.Lines, IsFallbackWarning);
    }

    [Fact]
    public async Task A_cache_whose_client_hides_its_Sentinels_works_and_warns_once()
    {
        var redis = DisposeAfterTest(new SentinelDeployment());
        await redis.StartAsync();
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        using var host = CreateHost(ClientTests.Wrap(client));

        await host.StartAsync();

        await redis.Primary.UntilRespondsAsync($"GET {ValueKey}", "old");
        Assert.Single(_log.Lines, IsFallbackWarning);
    }

    private static bool IsFallbackWarning(string line) =>
        line.Contains("can return to an older value", StringComparison.Ordinal);

    private IHost CreateHost(IConnectionMultiplexer client)
    {
        var logging = Substitute.For<ILoggerProvider>();
        logging.CreateLogger("").ReturnsForAnyArgs(_log);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(logging);
        builder.Services.AddSingleton(client);
        builder.AddElection("shop").UseInProcess().AddCacheWarming(
            "price", TimeSpan.FromSeconds(10), (_, _) => Task.FromResult(_price), cache => cache.KeyPrefix = "app:");
        return builder.Build();
    }
}
