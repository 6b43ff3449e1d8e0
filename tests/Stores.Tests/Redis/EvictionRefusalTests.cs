using AspireElection.Caching;
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Tests servers that can evict keys without an expiry, such as fences and job states.</summary>
public sealed class EvictionRefusalTests : RefusalTests
{
    private const string Evicting = "maxmemory 100mb\nmaxmemory-policy allkeys-lru";

    [Theory]
    [InlineData("allkeys-lru", "")]
    [InlineData("allkeys-lfu", "")]
    [InlineData("allkeys-random", "rename-command CONFIG \"\"")]
    public async Task A_server_that_can_evict_any_key_fails_the_start(string policy, string configuration)
    {
        var server =
            await StartAsync(new ConfiguredRedis($"maxmemory 100mb\nmaxmemory-policy {policy}\n{configuration}"));

        var error = await RefusalOfStartAsync(server.Address);

        Assert.StartsWith($"redis {server.Address} ", error, StringComparison.Ordinal);
        Assert.Contains($"maxmemory-policy {policy}", error, StringComparison.Ordinal);
        Assert.Contains("AllowEviction", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_fence_refuses_the_server_until_its_policy_is_corrected()
    {
        var server = await StartAsync(new ValkeyServer());
        await server.SendAsync("CONFIG SET maxmemory 100mb maxmemory-policy allkeys-lru");
        var database = (await ConnectAsync(server.Address)).GetDatabase();

        var error = await RefusalOfAsync(() => RedisFence.SetAsync(database, AnyTerm, "report", "refused"));

        Assert.Contains("maxmemory-policy allkeys-lru", error, StringComparison.Ordinal);
        Assert.False(await database.KeyExistsAsync("report"));
        await server.SendAsync("CONFIG SET maxmemory-policy volatile-lru");
        await RedisFence.SetAsync(database, AnyTerm, "report", "written");
    }

    [Theory]
    [InlineData("maxmemory-policy allkeys-lru")]
    [InlineData("maxmemory 100mb\nmaxmemory-policy volatile-lru")]
    [InlineData("maxmemory 100mb\nmaxmemory-policy noeviction")]
    [InlineData(Evicting + "\nrename-command INFO \"\"")]
    [InlineData(Evicting + "\nuser default on nopass ~* &* +@all -info")]
    public async Task A_server_that_keeps_fences_or_hides_its_policy_is_accepted(string configuration) =>
        await AssertLeadsAndFencesAsync((await StartAsync(new ConfiguredRedis(configuration))).Address);

    [Fact]
    public async Task The_store_and_the_fence_each_accept_the_server_with_their_own_option()
    {
        var server = await StartAsync(new ConfiguredRedis(Evicting));
        var host = await CreateHostAsync(
            server.Address, election => election.UseRedis(options => options.AllowEviction = true));
        var database = host.Services.GetRequiredService<IConnectionMultiplexer>().GetDatabase();

        await host.StartAsync();
        var term = await UntilLeadingAsync(host);
        await RedisFence.SetAsync(database, term, "report", "written", allowEviction: true);

        await RefusalOfAsync(() => RedisFence.SetAsync(database, term, "report", "refused"));
        Assert.Equal("written", await database.StringGetAsync("report"));
    }

    [Fact]
    public async Task A_policy_that_changes_under_a_running_store_is_refused_after_a_minute()
    {
        var server = await StartAsync(new ConfiguredRedis());
        var clock = new FakeTimeProvider();
        var store = DisposeAfterTest(new RedisStore(await ConnectAsync(server.Address), clock));
        await store.ReadAsync(Election, "", TestCancellation);
        await server.SendAsync("CONFIG SET maxmemory 100mb maxmemory-policy allkeys-lru");

        clock.Advance(TimeSpan.FromMinutes(1));

        await Until(
            async () => await Record.ExceptionAsync(() => store.ReadAsync(Election, "", TestCancellation).AsTask())
                is StoreUnavailableException { IsUnsuitable: true },
            "the server is refused");
    }

    [Fact]
    public async Task A_cache_whose_election_is_elsewhere_shares_its_value_on_an_evicting_server()
    {
        var server = await StartAsync(new ConfiguredRedis(Evicting));
        var host = await CreateHostAsync(server.Address, AddCacheOnly);

        await host.StartAsync();

        await server.UntilRespondsAsync($"GET {Key("cache:price")}", "loaded");
        Assert.Equal("loaded", await host.Services.GetRequiredService<WarmCache<string>>().GetAsync());
    }
}
