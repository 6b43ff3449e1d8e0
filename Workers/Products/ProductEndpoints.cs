using System.Data.Common;
using System.Net.Sockets;
using AspireElection.Caching;
using Microsoft.AspNetCore.Mvc;

namespace AspireElection.Workers.Products;

/// <summary>Serves the cached products from any replica, with the term of the leader that loaded them.</summary>
internal static class ProductEndpoints
{
    public static void MapProducts(this IEndpointRouteBuilder app) => app.MapGet("/products", GetAsync);

    private static async Task<IResult> GetAsync(
        [FromServices] WarmCache<Product[]>? cache, CancellationToken cancellationToken)
    {
        if (cache is null)
            return Unavailable("This worker has no cache; set ConnectionStrings__redis and DATABASE_URL");

        try
        {
            var cached = await cache.GetEntryAsync(cancellationToken);
            var products = cached.Value.Select(p => new { p.Id, p.Name, p.PriceCents, p.Updated, cached.Term });
            return Results.Ok(new { cached.Term, Products = products });
        }
        catch (Exception exception)
            when (exception is DbException or SocketException or TimeoutException or OperationCanceledException)
        {
            // The database is unavailable or has lost its tables, or the worker is stopping.
            return Unavailable("The cache is not warm yet; see the job cache-warming");
        }
    }

    private static IResult Unavailable(string reason) =>
        Results.Text($"{reason}\n", statusCode: StatusCodes.Status503ServiceUnavailable);
}
