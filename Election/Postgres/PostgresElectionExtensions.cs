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
        return Share(election, dataSource, null, services => dataSource ?? services.GetRequiredService<NpgsqlDataSource>());
    }

    /// <summary>Elects through PostgreSQL, by the name of a data source or of a connection string.</summary>
    /// <param name="election">The election.</param>
    /// <param name="name">
    /// The key under which the host has an <see cref="NpgsqlDataSource"/>; else the name of a connection string in its configuration
    /// (<c>ConnectionStrings:name</c>), for which a data source is made and ended with the host.
    /// </param>
    public static ElectionBuilder UsePostgres(this ElectionBuilder election, string name) => election.UsePostgres(name, null);

    /// <summary>The same, with the tables in a schema of their own.</summary>
    /// <param name="election">The election.</param>
    /// <param name="name">As above.</param>
    /// <param name="schema"><see cref="PostgresStore.Schema"/>.</param>
    public static ElectionBuilder UsePostgres(this ElectionBuilder election, string name, string? schema)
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
        return Share(election, name, schema, services => services.GetRequiredKeyedService<ElectionDatabase>(election.Election).Find(services));
    }

    private static ElectionBuilder Share(ElectionBuilder election, object? database, string? schema, Func<IServiceProvider, NpgsqlDataSource> find)
    {
        var shared = (typeof(PostgresStore), database, schema);
        election.Services.TryAddKeyedSingleton(shared, (services, _) => new PostgresStore(find(services), BootClock.Instance) { Schema = schema });
        return election.UseStore(services => services.GetRequiredKeyedService<PostgresStore>(shared));
    }
}

/// <summary>Where an election lives that was given the name of its database: its migrations belong there, too.</summary>
internal sealed record ElectionDatabase(Func<IServiceProvider, NpgsqlDataSource> Find);
