using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.ServiceDefaults;
using AspireElection.Workers.Jobs;
using AspireElection.Workers.Products;
using AspireElection.Workers.Settings;
using AspireElection.Workers.Stores;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Workers;

/// <summary>
/// Builds a worker from the demo's parts. It has no partitions, which some stores refuse, and no cron job, which would
/// run at another point of each test.
/// </summary>
internal static class TestWorker
{
    public static WebApplication Build(DemoNode demo, WorkerSettings settings, Action<ElectionBuilder>? extend = null)
    {
        var builder = demo.CreateBuilder().AddServiceDefaults();
        if (settings.Store.Addresses.Redis is not null)
            builder.AddRedisClient("redis");
        if (settings.Store.Addresses.Postgres is not null)
            builder.AddNpgsqlDataSource("postgres");
        builder.Services.AddSingleton<ProductCache>()
            .AddSingleton(SqlMigration.InAssembly(typeof(Product).Assembly, "Migrations/"));

        var election = builder.AddElection(demo.Election).UseChosenStore(settings)
            .AddSqlMigrations(services => services.GetRequiredService<IReadOnlyList<SqlMigration>>())
            .AddLeaderJob<CacheWarming>().AddLeaderJob<StaleMembers>().AddLeaderJob<Alerts>();
        extend?.Invoke(election);

        var app = builder.Build();
        app.MapDefaultEndpoints().MapProducts();
        return app;
    }
}
