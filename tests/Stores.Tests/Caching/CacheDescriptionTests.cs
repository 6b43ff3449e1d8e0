using AspireElection.Caching;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace AspireElection.Tests.Caching;

public sealed class CacheDescriptionTests(RedisServer server) : IClassFixture<RedisServer>
{
    [Fact]
    public async Task A_check_transfers_the_version_without_the_description_of_the_type()
    {
        await using var client = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString);
        var shared = new RedisSharedValue(new RedisLocation(() => client, ""), "shop", "catalog", NullLogger.Instance);
        var brief = new CacheVersion(7, 1) { IsLossy = true, Difference = "a text with :contract= in it" };
        var full = brief with { Notes = new("W10=", "/Role/0=Reader", HasCaseSensitiveNodes: false) };
        await client.GetDatabase().StringSetAsync(RedisKeys.Cache("shop", "catalog"), "0");
        await client.GetDatabase().StringSetAsync(RedisKeys.CacheVersion("shop", "catalog"), full.ToString());

        Assert.Equal(brief, (await shared.ReadAsync(withJson: false, CancellationToken.None))!.Version);
        Assert.Equal(full, (await shared.ReadAsync(withJson: true, CancellationToken.None))!.Version);
    }
}
