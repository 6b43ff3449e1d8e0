using AspireElection.Fencing;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Hosting;

/// <summary>Adds the SQL files of each tenant's database to an election's migrations.</summary>
public static class TenantSqlMigrationsExtensions
{
    /// <summary>
    /// Adds a step to the <c>migrations</c> job that applies the pending <c>.sql</c> files of a folder to each tenant's
    /// PostgreSQL database or schema, several at a time. A missing database or schema is created.
    /// </summary>
    /// <remarks>
    /// Each tenant has the checks, timeouts and fenced transactions of <c>AddSqlMigrations</c>. The host starts when
    /// the tenants that existed at its start are migrated, and later ones are migrated within seconds. Call
    /// <see cref="ILeaderElection.EnsureMigratedAsync"/> at sign-up and before each request. The election's store must
    /// support partitions.
    /// </remarks>
    /// <param name="election">The election builder.</param>
    /// <param name="folder">
    /// An absolute path, or one relative to the application's folder, to which the build must copy the files.
    /// </param>
    /// <param name="tenants">
    /// Returns the keys of all tenants. It is called with a separate scope, after the earlier steps, and then every 5
    /// seconds. A key's times and pause do not matter.
    /// </param>
    /// <param name="connectionString">
    /// Returns the connection string of a key, given a separate scope. It is called concurrently. For a schema per
    /// tenant, set <c>Search Path</c>.
    /// </param>
    /// <param name="configure">Sets the step's options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder AddTenantSqlMigrations(
        this ElectionBuilder election,
        string folder,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> tenants,
        Func<IServiceProvider, string, string> connectionString,
        Action<TenantSqlMigrationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(folder);
        return election.AddTenantSqlMigrations(
            _ => SqlMigration.InFolder(folder), tenants, connectionString, configure);
    }

    /// <inheritdoc cref="AddTenantSqlMigrations(ElectionBuilder, string, Func{IServiceProvider, CancellationToken,
    /// Task{IEnumerable{PartitionKey}}}, Func{IServiceProvider, string, string}, Action{TenantSqlMigrationOptions})"/>
    public static ElectionBuilder AddTenantSqlMigrations(
        this ElectionBuilder election,
        string folder,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> tenants,
        Func<IServiceProvider, string, string> connectionString,
        Action<TenantSqlMigrationOptions>? configure = null) =>
        election.AddTenantSqlMigrations(
            folder, PartitionElectionExtensions.WithoutTimes(tenants), connectionString, configure);

    /// <summary>
    /// Adds a step to the <c>migrations</c> job that applies SQL from any source, such as
    /// <see cref="SqlMigration.InAssembly"/>, to each tenant's PostgreSQL database or schema, several at a time.
    /// </summary>
    /// <param name="election">The election builder.</param>
    /// <param name="files">Returns the migration files. Called once, when the election is created.</param>
    /// <param name="tenants">Returns the keys of all tenants, given a separate scope.</param>
    /// <param name="connectionString">Returns the connection string of a key, given a separate scope.</param>
    /// <param name="configure">Sets the step's options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">An argument other than <paramref name="configure"/> is null.</exception>
    public static ElectionBuilder AddTenantSqlMigrations(
        this ElectionBuilder election,
        Func<IServiceProvider, IReadOnlyList<SqlMigration>> files,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> tenants,
        Func<IServiceProvider, string, string> connectionString,
        Action<TenantSqlMigrationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(files);
        ArgumentNullException.ThrowIfNull(tenants);
        ArgumentNullException.ThrowIfNull(connectionString);
        var options = new TenantSqlMigrationOptions();
        configure?.Invoke(options);
        EnsureCreatedFilter.Hide(AppliedMigrations.Table, PostgresFence.Table);
        var name = election.Election;
        return election.AddMigrationStep(services =>
        {
            var migrations = files(services);
            var node = CandidateFactory.GetOptions(services, name);
            var logger = CandidateFactory.CreateLogger(services);
            var prototype = CreateStep(target: null);
            return new TenantStep(
                prototype.Name,
                prototype.Version,
                KeySource.OfTenants(services, tenants),
                key => new TenantSqlDatabase(services, scoped => CreateSource(scoped, key), CreateStep),
                options.Tenants);

            SqlMigrationStep CreateStep(TargetDatabase? target) =>
                new(name, target, migrations, options.Files, node.LeaseDuration, logger) { IsObserver = node.Observer };
        });

        NpgsqlDataSource CreateSource(IServiceProvider scoped, string key) => PostgresConnectionString.CreateDataSource(
            connectionString(scoped, key),
            "the tenant's connection string",
            builder => options.ConfigureDataSource?.Invoke(scoped, key, builder));
    }

    /// <inheritdoc cref="AddTenantSqlMigrations(ElectionBuilder, Func{IServiceProvider, IReadOnlyList{SqlMigration}},
    /// Func{IServiceProvider, CancellationToken, Task{IEnumerable{PartitionKey}}},
    /// Func{IServiceProvider, string, string}, Action{TenantSqlMigrationOptions})"/>
    public static ElectionBuilder AddTenantSqlMigrations(
        this ElectionBuilder election,
        Func<IServiceProvider, IReadOnlyList<SqlMigration>> files,
        Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>> tenants,
        Func<IServiceProvider, string, string> connectionString,
        Action<TenantSqlMigrationOptions>? configure = null) =>
        election.AddTenantSqlMigrations(
            files, PartitionElectionExtensions.WithoutTimes(tenants), connectionString, configure);
}
