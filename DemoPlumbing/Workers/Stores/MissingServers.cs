using System.Data.Common;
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
    private const string CacheJob = "cache-warming";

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
        var sqlFiles = services.First(service => service.ServiceType == typeof(IMigrationStep));
        services.AddSingleton(_ => SqliteFactory.Instance.CreateDataSource(connectionString));
        election.AddMigrations<DbDataSource>(SqliteSchema.MigrateAsync);
        services.Remove(sqlFiles);
    }

    private static void SkipCacheWarming(ElectionBuilder election)
    {
        var services = election.Services;
        services.RemoveWhere(type => type.Namespace == typeof(WarmCache<>).Namespace);
        services.RemoveAllKeyed<IReplicaCache>(election.Election);
        var registration = services.Single(service =>
            service.IsKeyedService && service.KeyedImplementationInstance is ILeaderJob { Name: CacheJob });
        var schedule = ((ILeaderJob)registration.KeyedImplementationInstance!).Schedule;
        // The reason is the same whether the database or Redis is missing, because clients parse job states.
        var outcome = Task.FromResult(JobOutcome.Skipped("no database"));
        var skipped = new DelegateJob(CacheJob, schedule, JobRetry.Default, (_, _) => outcome);
        services[services.IndexOf(registration)] =
            ServiceDescriptor.KeyedSingleton<ILeaderJob>(election.Election, skipped);
    }
}
