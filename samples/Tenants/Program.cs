// Each tenant has a database. Start any number of instances, each on another port:
//   export ConnectionStrings__catalog='Host=localhost;Database=catalog;Username=…;Password=…'
//   dotnet run --urls=http://localhost:5001
// Sign up a tenant, and place an order:
//   curl -X PUT localhost:5001/tenants/acme
//   curl -X POST 'localhost:5001/acme/orders?product=tea'
// Then add a file to TenantMigrations, and start another instance. It listens when all tenants have that file.
using AspireElection;
using AspireElection.Hosting;
using Npgsql;
using Tenants;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(builder.Configuration.GetConnectionString("catalog")!));
builder.Services.AddSingleton<Catalog>();
builder.AddElection("shop").UsePostgres("catalog")
    .AddSqlMigrations("Migrations")
    .AddTenantSqlMigrations(
        builder.Configuration["TenantMigrations"] ?? "TenantMigrations",
        (services, token) => services.GetRequiredService<Catalog>().ListAsync(token),
        (services, key) => services.GetRequiredService<Catalog>().ConnectionStringOf(key));

var app = builder.Build();
app.Use(RequireMigratedTenantAsync);

app.MapPut("/tenants/{key:regex(^[a-z0-9]+$):maxlength(40)}", SignUpAsync);
app.MapPost("/{tenant}/orders", AddOrderAsync);
await app.RunAsync();

// During a rollout, an old instance can sign up a tenant that this build has not migrated yet.
static async Task RequireMigratedTenantAsync(HttpContext context, RequestDelegate next)
{
    try
    {
        var election = context.RequestServices.GetRequiredService<ILeaderElection>();
        if (context.GetRouteValue("tenant") is string tenant)
            await election.EnsureMigratedAsync(tenant, context.RequestAborted);
    }
    catch (KeyNotFoundException)
    {
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return;
    }

    await next(context);
}

static async Task SignUpAsync(string key, Catalog catalog, ILeaderElection election, CancellationToken token)
{
    await catalog.AddAsync(key, token);
    await election.EnsureMigratedAsync(key, token);
}

static async Task<IResult> AddOrderAsync(string tenant, string product, Catalog catalog, CancellationToken token)
{
    await using var connection = new NpgsqlConnection(catalog.ConnectionStringOf(tenant));
    await connection.OpenAsync(token);
    await using var insert = new NpgsqlCommand(
        "INSERT INTO orders (product) VALUES ($1) RETURNING to_json(orders)::text", connection);
    insert.Parameters.AddWithValue(product);
    return Results.Text((string?)await insert.ExecuteScalarAsync(token), "application/json");
}
