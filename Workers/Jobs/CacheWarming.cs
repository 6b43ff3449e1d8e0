using System.Data.Common;
using System.Diagnostics;
using AspireElection.Jobs;
using AspireElection.Workers.Products;

namespace AspireElection.Workers.Jobs;

/// <summary>Copies the newest products from the database to the cache.</summary>
internal sealed class CacheWarming(ProductCache cache, IServiceProvider services) : ILeaderJob
{
    private const string NewestProductsQuery =
        "SELECT id, name, price_cents, updated FROM products ORDER BY updated DESC, id LIMIT 1000";

    private static readonly ActivitySource Source = new("AspireElection.Workers");

    public string Name => "cache-warming";

    public JobSchedule Schedule { get; } = JobSchedule.Every(TimeSpan.FromSeconds(10));

    public JobRetry Retry { get; } = new() { TimeLimit = TimeSpan.FromSeconds(30) };

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        // The job reports the same reason whether the database or Redis is missing, because clients parse job states.
        if (services.GetService<DbDataSource>() is not { } database || !cache.IsConfigured)
            return JobOutcome.Skipped("no database");

        await cache.WriteAsync(context.Term, await ReadAsync(database, context.Term, stopping), stopping);
        return JobOutcome.Done;
    }

    private static async Task<List<Product>> ReadAsync(DbDataSource database, Term term, CancellationToken stopping)
    {
        // SQLite's driver creates no spans.
        using var span = Source.StartActivity("SELECT products", ActivityKind.Client);
        span?.SetTag("db.query.text", NewestProductsQuery);
        var products = new List<Product>();
        await using var command = database.CreateCommand(NewestProductsQuery);
        await using var row = await command.ExecuteReaderAsync(stopping);
        while (await row.ReadAsync(stopping))
        {
            var updated = DateTime.SpecifyKind(row.GetDateTime(3), DateTimeKind.Utc);
            products.Add(new Product(row.GetInt64(0), row.GetString(1), row.GetInt32(2), updated, term.Token));
        }

        return products;
    }
}
