using System.Data.Common;
using AspireElection.Stores;
using AspireElection.Stores.Records;
using AspireElection.Stores.Sql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Extension methods that use SQL Server, MySQL, MariaDB, SQLite or PostgreSQL as the store.</summary>
/// <remarks>
/// Elections of one host that have the same connection string and options share one store, which combines their polls.
/// </remarks>
public static class SqlElectionExtensions
{
    /// <summary>Uses a SQL database as the store, through the host's <see cref="DbDataSource"/>.</summary>
    /// <param name="election">The election builder.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If no data source is registered, the host fails to start with an <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException"><paramref name="election"/> is null.</exception>
    public static ElectionBuilder UseSql(this ElectionBuilder election) => election.UseSql(services =>
        (services.GetService<DbDataSource>() ?? throw new InvalidOperationException(
            $"Election '{election.Election}': the host has no {nameof(DbDataSource)}; register one, or pass it or a " +
            $"function that creates a connection to {nameof(UseSql)}.")).CreateConnection());

    /// <summary>Uses a SQL database as the store, through an existing data source.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="dataSource">The data source. The host does not dispose it.</param>
    /// <param name="configure">Sets the SQL store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options are invalid, the host fails to start with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder UseSql(
        this ElectionBuilder election, DbDataSource dataSource, Action<SqlStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(dataSource);
        return election.UseSql(_ => dataSource.CreateConnection(), configure);
    }

    /// <summary>Uses a SQL database as the store, through the connections that a function creates.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="createConnection">
    /// Returns a new connection on each call, for example <c>_ => new SqlConnection(connectionString)</c>. It receives
    /// the host's root service provider. The store opens and disposes the connection.
    /// </param>
    /// <param name="configure">Sets the SQL store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// If the options or the connection string are invalid, the host fails to start with an
    /// <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder UseSql(
        this ElectionBuilder election,
        Func<IServiceProvider, DbConnection> createConnection,
        Action<SqlStoreOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(createConnection);
        var options = new SqlStoreOptions();
        configure?.Invoke(options);
        EnsureCreatedFilter.Hide(options.Table);
        election.Services.TryAddSingleton<SharedRecordStores>();
        election.AddDatabaseClient(new(createConnection, createConnection, IsCreated: true));
        return election.UseStore(services => SharedSqlStores.Get(
            services,
            election.Election,
            () => createConnection(services),
            options,
            database: null,
            StoreSchemaLog.CreateCheck(services, SqlStore.Kind)));
    }
}
