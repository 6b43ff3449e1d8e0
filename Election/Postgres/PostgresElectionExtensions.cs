using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Npgsql;

namespace AspireElection.Hosting;

/// <summary>Lets an election live in PostgreSQL.</summary>
public static class PostgresElectionExtensions
{
    /// <summary>Elects through PostgreSQL. All elections of the host that name the same data source share one store and its sessions.</summary>
    /// <param name="election">The election.</param>
    /// <param name="dataSource">An existing data source; default: the host's <see cref="NpgsqlDataSource"/>. It stays the caller's.</param>
    /// <param name="lockSessions">Has no effect: <see cref="PostgresStore.LockSessions"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="lockSessions"/> is below 0 or above 64.</exception>
    [OverloadResolutionPriority(1)]
    public static ElectionBuilder UsePostgres(
        this ElectionBuilder election, NpgsqlDataSource? dataSource = null, int lockSessions = 0)
    {
        ArgumentNullException.ThrowIfNull(election);
        PostgresStore.CheckLockSessions(lockSessions);
        return UseDataSource(election, dataSource, new PostgresStoreOptions());
    }

    /// <summary>Elects through the host's <see cref="NpgsqlDataSource"/>, with options for the store.</summary>
    /// <param name="election">The election.</param>
    /// <param name="configure">Sets the options. It is called immediately.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder UsePostgres(this ElectionBuilder election, Action<PostgresStoreOptions> configure) =>
        UseDataSource(election, null, Configure(configure));

    /// <summary>Elects through an existing data source, with options for the store.</summary>
    /// <param name="election">The election.</param>
    /// <param name="dataSource">The data source. The host does not dispose it.</param>
    /// <param name="configure">Sets the options. It is called immediately.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder UsePostgres(this ElectionBuilder election, NpgsqlDataSource dataSource, Action<PostgresStoreOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(dataSource);
        return UseDataSource(election, dataSource, Configure(configure));
    }

    /// <summary>Elects through PostgreSQL, by the name of a data source or of a connection string.</summary>
    /// <param name="election">The election.</param>
    /// <param name="name">
    /// The key under which the host has an <see cref="NpgsqlDataSource"/>; else the name of a connection string in its configuration
    /// (<c>ConnectionStrings:name</c>), for which a data source is made and ended with the host.
    /// </param>
    public static ElectionBuilder UsePostgres(this ElectionBuilder election, string name) => UseName(election, name, new PostgresStoreOptions());

    /// <summary>Elects through a named data source or connection string, with the tables in a separate schema.</summary>
    /// <param name="election">The election.</param>
    /// <param name="name">The service key of an <see cref="NpgsqlDataSource"/>, or else the name of a connection string.</param>
    /// <param name="schema">See <see cref="PostgresStoreOptions.Schema"/>.</param>
    public static ElectionBuilder UsePostgres(this ElectionBuilder election, string name, string? schema) =>
        UseName(election, name, new PostgresStoreOptions { Schema = schema });

    /// <summary>Elects through a named data source or connection string, with options for the store.</summary>
    /// <param name="election">The election.</param>
    /// <param name="name">The service key of an <see cref="NpgsqlDataSource"/>, or else the name of a connection string.</param>
    /// <param name="configure">Sets the options. It is called immediately.</param>
    /// <exception cref="ArgumentException">An argument is null, or <paramref name="name"/> is empty.</exception>
    [OverloadResolutionPriority(-1)]
    public static ElectionBuilder UsePostgres(this ElectionBuilder election, string name, Action<PostgresStoreOptions> configure) =>
        UseName(election, name, Configure(configure));

    private static PostgresStoreOptions Configure(Action<PostgresStoreOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new PostgresStoreOptions();
        configure(options);
        return options;
    }

    private static ElectionBuilder UseDataSource(ElectionBuilder election, NpgsqlDataSource? dataSource, PostgresStoreOptions options)
    {
        ArgumentNullException.ThrowIfNull(election);
        return Share(election, dataSource, options, services => dataSource ?? services.GetRequiredService<NpgsqlDataSource>());
    }

    private static ElectionBuilder UseName(ElectionBuilder election, string name, PostgresStoreOptions options)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentException.ThrowIfNullOrEmpty(name);
        // The host ends it after the elections, which came later.
        var own = (typeof(PostgresStore), name);
        election.Services.TryAddKeyedSingleton(own, (services, _) => NpgsqlDataSource.Create(
            services.GetService<IConfiguration>()?.GetConnectionString(name) ?? throw new InvalidOperationException(
                $"This host has neither an {nameof(NpgsqlDataSource)} with the key {ForeignText.Name(name)} nor a connection string of that name (ConnectionStrings:NAME).")));
        election.Services.AddKeyedSingleton(election.Election, new ElectionDatabase(
            services => services.GetKeyedService<NpgsqlDataSource>(name) ?? services.GetRequiredKeyedService<NpgsqlDataSource>(own)));
        return Share(election, name, options, services => services.GetRequiredKeyedService<ElectionDatabase>(election.Election).Find(services));
    }

    private static ElectionBuilder Share(
        ElectionBuilder election, object? database, PostgresStoreOptions options, Func<IServiceProvider, NpgsqlDataSource> find)
    {
        var (schema, behindSessionPooler) = (options.Schema, options.BehindSessionPooler);
        var shared = (typeof(PostgresStore), database, schema, behindSessionPooler);
        election.Services.TryAddKeyedSingleton(shared, (services, _) =>
            new PostgresStore(find(services), BootClock.Instance) { Schema = schema, BehindSessionPooler = behindSessionPooler });
        return election.UseStore(services => services.GetRequiredKeyedService<PostgresStore>(shared));
    }
}

/// <summary>Where an election lives that was given the name of its database: its migrations belong there, too.</summary>
internal sealed record ElectionDatabase(Func<IServiceProvider, NpgsqlDataSource> Find);
