using System.Data.Common;
using System.Diagnostics;

namespace AspireElection.Workers.Products;

/// <summary>The query whose result the cache keeps warm.</summary>
internal static class ProductQuery
{
    private const string Sql =
        "SELECT id, name, price_cents, updated FROM products ORDER BY updated DESC, id LIMIT 1000";

    private static readonly ActivitySource Source = new("AspireElection.Workers");

    public static async Task<Product[]> LoadNewestAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        using var span = Source.StartActivity("SELECT products", ActivityKind.Client);
        span?.SetTag("db.query.text", Sql);
        await using var command = services.GetRequiredService<DbDataSource>().CreateCommand(Sql);
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        List<Product> products = [];
        while (await row.ReadAsync(cancellationToken))
        {
            var updated = DateTime.SpecifyKind(row.GetDateTime(3), DateTimeKind.Utc);
            products.Add(new Product(row.GetInt64(0), row.GetString(1), row.GetInt32(2), updated));
        }

        return [.. products];
    }
}
