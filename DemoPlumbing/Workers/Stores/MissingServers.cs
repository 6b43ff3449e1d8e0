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
        // Without a data source, the SQL migrations report that they are skipped.
        if (settings.Store.Addresses.Postgres is null)
            election.Services.RemoveAll<NpgsqlDataSource>();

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
        { Store.Addresses.Postgres: null, Sqlite: null } => "This worker has no database; set DATABASE_URL",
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

    private static void SkipCacheWarming(ElectionBuilder election)
    {
        var services = election.Services;
        // A cache is registered under the name of its job.
        var names = services.RemoveWhere(type => type.Namespace == typeof(WarmCache<>).Namespace)
            .Select(service => service.ServiceKey).ToHashSet();
        services.RemoveAllKeyed<IReplicaCache>(election.Election);
        // The reason is the same whether the database or Redis is missing, because clients parse job states.
        var outcome = Task.FromResult(JobOutcome.Skipped("no database"));
        foreach (var service in services.Where(service => service.IsKeyedService).ToList())
        {
            if (service.KeyedImplementationInstance is not ILeaderJob job || !names.Contains(job.Name))
                continue;

            var skipped = new DelegateJob(job.Name, job.Schedule, JobRetry.Default, (_, _) => outcome);
            services[services.IndexOf(service)] =
                ServiceDescriptor.KeyedSingleton<ILeaderJob>(service.ServiceKey, skipped);
        }
    }
}
