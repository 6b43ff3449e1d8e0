using System.Text.Json;
using AspireElection.Fencing;
using AspireElection.Jobs;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Workers.Jobs;

/// <summary>
/// Caches the products from PostgreSQL in Redis. Writes carry the fencing token, so a former leader that resumes after
/// a pause cannot overwrite newer data.
/// </summary>
internal sealed class CacheWarming(IServiceProvider services) : ILeaderJob
{
    private const string NewestProductsQuery =
        "SELECT id, name, price_cents, updated FROM products ORDER BY updated DESC, id LIMIT 1000";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // The cached products outlive a leader change, so that the cache stays warm during a failover.
    private static readonly TimeSpan TimeToLive = TimeSpan.FromMinutes(5);

    public string Name => "cache-warming";

    public JobSchedule Schedule { get; } = JobSchedule.Every(Interval);

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        // The job reports the same skip reason whether PostgreSQL or Redis is missing, because clients parse job
        // states.
        if (services.GetService<NpgsqlDataSource>() is not { } database || !HasRedis())
            return JobOutcome.Skipped("no database");
        var products = await ReadAsync(database, context.Term, stopping);
        if (products.Count == 0)
            return JobOutcome.Done;
        // Creating the Redis client blocks until it has connected, which must not delay resigning.
        var redis = await Task.Run(services.GetRequiredService<IConnectionMultiplexer>, stopping).WaitAsync(stopping);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(Interval);
        await RedisFence.SetAsync(redis.GetDatabase(), context.Term, products, TimeToLive, timeout.Token);
        return JobOutcome.Done;
    }

    /// <summary>
    /// Returns a product's Redis key. The braces are a Redis Cluster hash tag: all keys of a script must be in the same
    /// slot as the fencing key.
    /// </summary>
    public static string KeyOf(string election, long product) => $"election:{{{election}}}:product:{product}";

    private bool HasRedis() =>
        services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IConnectionMultiplexer));

    private static async Task<List<KeyValuePair<RedisKey, RedisValue>>> ReadAsync(
        NpgsqlDataSource database, Term term, CancellationToken stopping)
    {
        var products = new List<KeyValuePair<RedisKey, RedisValue>>();
        await using var command = database.CreateCommand(NewestProductsQuery);
        await using var reader = await command.ExecuteReaderAsync(stopping);
        while (await reader.ReadAsync(stopping))
        {
            var id = reader.GetInt64(0);
            var value = JsonSerializer.Serialize(new
            {
                id,
                name = reader.GetString(1),
                priceCents = reader.GetInt32(2),
                updated = reader.GetDateTime(3),
                term = term.Token,
            });
            products.Add(KeyValuePair.Create<RedisKey, RedisValue>(KeyOf(term.Election, id), value));
        }

        return products;
    }
}
