using AspireElection.Caching;
using AspireElection.Hosting;
using AspireElection.Testing;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace AspireElection.Tests.Caching;

/// <summary>Tests where a cache with a connection name keeps its value in an application's test.</summary>
public sealed class TestElectionCacheTests(RedisServer redis) : IClassFixture<RedisServer>
{
    [Theory]
    [InlineData("nothing", false)]
    [InlineData("blank-string", false)]
    [InlineData("unkeyed-client", false)]
    [InlineData("string", true)]
    [InlineData("keyed-client", true)]
    public async Task The_value_stays_in_memory_unless_the_name_is_configured(string configured, bool usesRedis)
    {
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        await using var test = new TestElection();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var election = AddCache(builder.AddElection(configured).UseStore(test));
        _ = configured switch
        {
            "blank-string" => election.WithConnectionString("cache", " ").Services,
            "string" => election.WithConnectionString("cache", redis.ConnectionString).Services,
            "unkeyed-client" => builder.Services.AddSingleton<IConnectionMultiplexer>(client),
            "keyed-client" => builder.Services.AddKeyedSingleton<IConnectionMultiplexer>("cache", client),
            _ => builder.Services,
        };
        using var host = builder.Build();
        await host.StartAsync();
        await test.LeadAsync(host.GetElection(configured));
        var cache = host.Services.GetRequiredService<WarmCache<string>>();

        await cache.RefreshAsync();

        Assert.Equal("7", await cache.GetAsync());
        Assert.Equal(usesRedis, await client.GetDatabase().KeyExistsAsync($"election:{{{configured}}}:cache:price"));
        await host.StopAsync();
    }

    [Fact]
    public async Task Outside_a_test_a_name_that_is_not_configured_fails_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        AddCache(builder.AddElection("shop").UseInProcess());
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("a connection string of that name", error.Message);
    }

    private static ElectionBuilder AddCache(ElectionBuilder election) => election.AddCacheWarming(
        "price", TimeSpan.FromMinutes(10), (_, _) => Task.FromResult("7"), options => options.ConnectionName = "cache");
}
