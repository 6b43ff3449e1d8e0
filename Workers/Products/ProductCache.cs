using System.Text.Json;
using AspireElection.Fencing;
using StackExchange.Redis;

namespace AspireElection.Workers.Products;

/// <summary>
/// The products in Redis, which the leader writes and every replica reads. Writes carry the fencing token, so a former
/// leader that resumes after a pause cannot overwrite newer data.
/// </summary>
internal sealed class ProductCache(IServiceProvider services, IServiceProviderIsService registrations)
{
    // The cached products outlive a leader change, so that the cache stays warm during a failover.
    private static readonly TimeSpan TimeToLive = TimeSpan.FromMinutes(5);

    /// <summary>Whether the worker has a Redis client.</summary>
    public bool IsConfigured => registrations.IsService(typeof(IConnectionMultiplexer));

    /// <summary>Writes the list and each product atomically, unless a newer term has begun.</summary>
    public async Task WriteAsync(Term term, IReadOnlyList<Product> products, CancellationToken cancellationToken)
    {
        var entries = products.Select(product => Entry($"product:{product.Id}", product))
            .Append(Entry("products", new { Term = term.Token, Products = products }));
        var redis = await ConnectAsync(cancellationToken);
        await RedisFence.SetAsync(redis, term, [.. entries], TimeToLive, cancellationToken);

        KeyValuePair<RedisKey, RedisValue> Entry(string name, object value) =>
            new(KeyOf(term.Election, name), JsonSerializer.Serialize(value, JsonSerializerOptions.Web));
    }

    /// <summary>Returns the list and the term that wrote it as JSON, or null if the cache is cold.</summary>
    public async Task<string?> ReadJsonAsync(string election, CancellationToken cancellationToken)
    {
        var redis = await ConnectAsync(cancellationToken);
        return await redis.StringGetAsync(KeyOf(election, "products")).WaitAsync(cancellationToken);
    }

    /// <summary>The braces are a Redis Cluster hash tag, which puts the key in the same slot as the fence.</summary>
    private static string KeyOf(string election, string name) => $"election:{{{election}}}:{name}";

    /// <summary>Creating the Redis client blocks until it has connected, which must not delay resigning.</summary>
    private Task<IDatabase> ConnectAsync(CancellationToken cancellationToken) =>
        Task.Run(() => services.GetRequiredService<IConnectionMultiplexer>().GetDatabase(), cancellationToken)
            .WaitAsync(cancellationToken);
}
