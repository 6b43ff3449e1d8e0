using AspireElection.Caching;
using AspireElection.DemoPlumbing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Workers.Jobs;
using AspireElection.Workers.Settings;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Npgsql;

namespace AspireElection.Workers.Stores;

/// <summary>Lets the worker, which is written for Redis and PostgreSQL, run on SQLite or without them.</summary>
internal static class MissingServers
{
    public static void AdaptToServers(this ElectionBuilder election, WorkerSettings settings)
    {
        if (settings.Store.Addresses.Postgres is null)
        {
            election.Services.RemoveAll<NpgsqlDataSource>();
            SkipMigrationsWithoutDatabase(election.Services);
        }

        if (settings.Sqlite is { } sqlite)
            UseSqlite(election, sqlite);

        if (DescribeMissing(settings) is not null)
            SkipCacheWarming(election);
    }

    /// <summary>Takes precedence over the application's endpoint if that has no cache.</summary>
    public static void MapMissingProducts(this WebApplication app, WorkerSettings settings)
    {
        if (DescribeMissing(settings) is not { } reason)
            return;

        app.MapGet("/products", () => Results.Text($"{reason}\n", statusCode: StatusCodes.Status503ServiceUnavailable))
            .WithOrder(-1);
    }

    private static string? DescribeMissing(WorkerSettings settings) => settings switch
    {
        { Store.Addresses.Redis: null } => "This worker has no cache; set ConnectionStrings__redis",
        { HasDatabase: false } => "This worker has no database; set DATABASE_URL",
        _ => null,
    };

    private static void UseSqlite(ElectionBuilder election, string connectionString)
    {
        var services = election.Services;
        services.AddSingleton(_ => SqliteFactory.Instance.CreateDataSource(connectionString));
        services.AddSingleton<SqliteSchema>();
        foreach (var step in services.Where(service => service.ServiceType == typeof(IMigrationStep)).ToList())
        {
            services[services.IndexOf(step)] = ServiceDescriptor.KeyedSingleton(step.ServiceKey, (provider, key) =>
                AdaptToSqlite((IMigrationStep)step.KeyedImplementationFactory!(provider, key), provider));
        }
    }

    private static IMigrationStep AdaptToSqlite(IMigrationStep step, IServiceProvider services)
    {
        if (step is not SqlMigrationStep { Files: var files })
            return step;

        return new ServiceMigrationStep<SqliteSchema>(
            services.GetRequiredService<IServiceScopeFactory>(),
            (schema, token) => schema.MigrateAsync(files, token),
            version: null);
    }

    /// <summary>The host would refuse to start with SQL files that have no database.</summary>
    private static void SkipMigrationsWithoutDatabase(IServiceCollection services)
    {
        foreach (var service in services.Where(service => service.ServiceType == typeof(ILeaderJob)).ToList())
        {
            if (service is not { IsKeyedService: true, KeyedImplementationFactory: { } create })
                continue;

            services[services.IndexOf(service)] = ServiceDescriptor.KeyedSingleton(
                service.ServiceKey, (provider, key) => SkipIfWithoutDatabase((ILeaderJob)create(provider, key)));
        }
    }

    private static ILeaderJob SkipIfWithoutDatabase(ILeaderJob job) =>
        job is MigrationJob { SkipReason: { } reason } ? Skip(job, reason) : job;

    private static DelegateJob Skip(ILeaderJob job, string reason) =>
        new(job.Name, job.Schedule, JobRetry.Default, (_, _) => Task.FromResult(JobOutcome.Skipped(reason)));

    private static void SkipCacheWarming(ElectionBuilder election)
    {
        var services = election.Services;
        // A cache is registered under the name of its job.
        var names = services.RemoveWhere(type => type.Namespace == typeof(WarmCache<>).Namespace)
            .Select(service => service.ServiceKey).ToHashSet();
        services.RemoveAllKeyed<IReplicaCache>(election.Election);
        foreach (var service in services.Where(service => service.IsKeyedService).ToList())
        {
            if (service.KeyedImplementationInstance is not ILeaderJob job || !names.Contains(job.Name))
                continue;

            // The reason is the same whether the database or Redis is missing, because clients parse job states.
            var skipped = Skip(job, "no database");
            services[services.IndexOf(service)] =
                ServiceDescriptor.KeyedSingleton<ILeaderJob>(service.ServiceKey, skipped);
        }
    }
}
