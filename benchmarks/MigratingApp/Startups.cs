using AspireElection.Hosting;
using DbUp;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.MigratingApp;

/// <summary>
/// Builds the application with one tool. Each has a separate method, so a process loads no other tool's assemblies.
/// </summary>
internal static class Startups
{
    private const string Shop = "shop";

    public static WebApplication WithSqlFiles(WebApplicationBuilder builder, string folder)
    {
        builder.AddElection(Shop).UsePostgres(Shop).AddSqlMigrations(folder);
        return builder.Build();
    }

    public static async Task<WebApplication> WithAwaitedSqlFilesAsync(WebApplicationBuilder builder, string folder)
    {
        var app = WithSqlFiles(builder, folder);
        await app.GetElection(Shop).WaitForJobAsync("migrations");
        return app;
    }

    public static WebApplication WithDbUp(WebApplicationBuilder builder, string folder)
    {
        var app = builder.Build();
        var result = DeployChanges.To.PostgresqlDatabase(app.Configuration.GetConnectionString(Shop))
            .WithScriptsFromFileSystem(folder)
            .WithTransactionPerScript()
            .Build()
            .PerformUpgrade();
        return result.Successful ? app : throw new InvalidOperationException("DbUp failed.", result.Error);
    }

    public static WebApplication WithContext(WebApplicationBuilder builder)
    {
        AddContext(builder);
        builder.AddElection(Shop).UseDbContext<ShopContext>().AddMigrations<ShopContext>();
        return builder.Build();
    }

    public static async Task<WebApplication> WithMigrateAsync(WebApplicationBuilder builder)
    {
        AddContext(builder);
        var app = builder.Build();
        await using var scope = app.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.MigrateAsync();
        return app;
    }

    public static WebApplication WithTenants(WebApplicationBuilder builder, string folder)
    {
        builder.AddElection(Shop).UsePostgres(Shop).AddTenantMigrations(
            (_, _) => Task.FromResult<IEnumerable<string>>(ListTenants(folder)),
            (_, key) => CreateContext(builder.Configuration, key));
        return builder.Build();
    }

    public static async Task<WebApplication> WithLoopAsync(WebApplicationBuilder builder, string folder)
    {
        var app = builder.Build();
        foreach (var key in ListTenants(folder))
        {
            await using var context = CreateContext(app.Configuration, key);
            await context.Database.MigrateAsync();
            // Otherwise the tenants' idle connections would exhaust the server.
            NpgsqlConnection.ClearPool((NpgsqlConnection)context.Database.GetDbConnection());
        }

        return app;
    }

    /// <summary>Each key is the setting that selects the tenant's database or schema.</summary>
    private static string[] ListTenants(string folder) => File.ReadAllLines(Path.Combine(folder, "tenants.txt"));

    private static ShopContext CreateContext(IConfiguration settings, string key) => new(
        new DbContextOptionsBuilder<ShopContext>().UseNpgsql($"{settings.GetConnectionString(Shop)};{key}").Options);

    private static void AddContext(WebApplicationBuilder builder) => builder.Services.AddDbContext<ShopContext>(
        options => options.UseNpgsql(builder.Configuration.GetConnectionString(Shop)));
}
