using StackExchange.Redis;

namespace AspireElection.Workers.Products;

/// <summary>Serves the cached products from any replica.</summary>
internal static class ProductEndpoints
{
    public static void MapProducts(this IEndpointRouteBuilder app) => app.MapGet("/products", GetAsync);

    private static async Task<IResult> GetAsync(
        ProductCache cache, ILeaderElection election, CancellationToken cancellationToken)
    {
        if (!cache.IsConfigured)
            return Unavailable("This worker has no cache; set ConnectionStrings__redis");
        try
        {
            return await cache.ReadJsonAsync(election.Election, cancellationToken) is { } json
                ? Results.Text(json, "application/json")
                : Unavailable("The cache is not warm yet; see the job cache-warming");
        }
        catch (Exception exception) when (exception is RedisException or TimeoutException)
        {
            return Unavailable("The cache cannot be read, because Redis is unavailable");
        }
    }

    private static IResult Unavailable(string reason) =>
        Results.Text($"{reason}\n", statusCode: StatusCodes.Status503ServiceUnavailable);
}
