using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.StoredData.Stores;

/// <summary>
/// A row is a command that adds a string, or one element of a collection. <c>PEXPIRE</c> has the remaining time.
/// </summary>
internal sealed class RedisFixtureStore(RedisServer server) : FixtureStore
{
    public override string Name => "redis";

    /// <summary>A build with other migration steps would reload the caches instead of reading them.</summary>
    public override IEnumerable<string> Parts =>
    [
        "unchanged-steps", .. base.Parts.Except(["steps"]), .. FixtureParts.Partitioned, "fence",
        .. FixtureParts.Caches,
    ];

    public override void Use(ElectionBuilder election) =>
        election.UseRedis(options => options.ConnectionString = server.ConnectionString);

    public override async IAsyncEnumerable<FixtureRow> SaveAsync()
    {
        await using var redis = await ConnectAsync();
        var database = redis.GetDatabase();
        foreach (var key in ((string[])(await database.ExecuteAsync("KEYS", "*"))!).Order(StringComparer.Ordinal))
        {
            foreach (var command in await ReadAsync(database, key))
                yield return new(Array.ConvertAll(command, field => (byte[])field!));

            if (await database.KeyTimeToLiveAsync(key) is { } remaining)
                yield return new("PEXPIRE", key, $"{(long)remaining.TotalMilliseconds}");
        }
    }

    public override async Task RestoreAsync(IReadOnlyList<FixtureRow> rows)
    {
        await using var redis = await ConnectAsync();
        var database = redis.GetDatabase();
        await database.ExecuteAsync("FLUSHALL");
        foreach (var row in rows)
            await database.ExecuteAsync(row[0], [.. Enumerable.Range(1, row.Count - 1).Select(row.GetBytes)]);
    }

    public override async Task WriteFencedAsync(Term term)
    {
        await using var redis = await ConnectAsync();
        await RedisFence.SetAsync(redis.GetDatabase(), term, "register", term.Token);
    }

    private static async Task<IEnumerable<RedisValue[]>> ReadAsync(IDatabase database, string key) =>
        await database.KeyTypeAsync(key) switch
        {
            RedisType.String => [["SET", key, await database.StringGetAsync(key)]],
            RedisType.Hash => (await database.HashGetAllAsync(key))
                .OrderBy(field => (string?)field.Name, StringComparer.Ordinal)
                .Select(field => new RedisValue[] { "HSET", key, field.Name, field.Value }),
            RedisType.List => (await database.ListRangeAsync(key))
                .Select(item => new RedisValue[] { "RPUSH", key, item }),
            RedisType.SortedSet => (await database.SortedSetRangeByRankWithScoresAsync(key))
                .Select(item => new RedisValue[] { "ZADD", key, item.Score, item.Element }),
            RedisType.None => [],
            var type => throw new NotSupportedException($"The key {key} is a {type}; add a command for that type."),
        };

    private Task<ConnectionMultiplexer> ConnectAsync() =>
        ConnectionMultiplexer.ConnectAsync($"{server.AdminConnectionString},connectTimeout=20000,asyncTimeout=20000");
}
