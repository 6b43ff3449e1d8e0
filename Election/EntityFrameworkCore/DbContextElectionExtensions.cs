using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Stores.EntityFrameworkCore;
using AspireElection.Stores.Records;
using AspireElection.Stores.Sql;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Extension methods that elect on the database of an EF Core context, and apply its migrations.</summary>
public static class DbContextElectionExtensions
{
    /// <summary>
    /// Uses the database of a context as the store: SQL Server, MySQL, MariaDB, SQLite or PostgreSQL. The context's
    /// model is not changed. If the election has migrations, a missing database is created.
    /// </summary>
    /// <typeparam name="TContext">
    /// The context. The host must provide it or an <see cref="IDbContextFactory{TContext}"/>.
    /// </typeparam>
    /// <param name="election">The election builder.</param>
    /// <param name="configure">Sets the SQL store options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// <para>
    /// On SQLite the election uses a second file, whose name ends with <c>-election</c>. With an in-memory database,
    /// the host is the only candidate. The host fails to start with an <see cref="InvalidOperationException"/> if the
    /// context is not registered, and with an <see cref="OptionsValidationException"/> if the options, the provider or
    /// the connection string are unusable. The only supported provider that is not relational is the in-memory one.
    /// </para>
    /// <para>
    /// If all contexts share one <c>DbConnection</c>, the election uses clones of it, without interceptors. If an
    /// interceptor chooses the database, the election uses the database of its first connection, and refuses any other
    /// until the host restarts. If several replicas create a missing database concurrently, EF Core may log an error.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentNullException"><paramref name="election"/> is null.</exception>
    public static ElectionBuilder UseDbContext<TContext>(
        this ElectionBuilder election, Action<SqlStoreOptions>? configure = null)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(election);
        var options = new SqlStoreOptions();
        configure?.Invoke(options);
        EnsureCreatedFilter.Hide(options.Table);
        election.Services.TryAddSingleton<SharedRecordStores>();
        AddDatabaseClients<TContext>(election);
        return election.UseStore(services => new ContextStore<TContext>(services, election.Election, options).Create());
    }

    /// <summary>
    /// Adds a step to the <c>migrations</c> job that applies the pending migrations of a context, whichever store the
    /// election uses. Steps run in the order in which they were added, on one node at a time, and before the
    /// application's other leader work.
    /// </summary>
    /// <typeparam name="TContext">
    /// The context. The host must provide it or an <see cref="IDbContextFactory{TContext}"/>.
    /// </typeparam>
    /// <param name="election">The election builder.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <remarks>
    /// <para>
    /// The host's start waits for the migrations, unless <see cref="ElectionOptions.WaitForMigrations"/> is false.
    /// If the context is not registered or has no migrations, the host fails to start with an
    /// <see cref="InvalidOperationException"/>. With EF Core's in-memory provider, the step does nothing. On in-memory
    /// SQLite, it creates the tables, from the model if the migrations were written for another provider.
    /// </para>
    /// <para>
    /// A node that finds nothing pending does not call <c>MigrateAsync</c>, so it needs no permission to create tables.
    /// If the context has seeding, <c>MigrateAsync</c> is always called. With <c>UseSeeding</c> but no
    /// <c>UseAsyncSeeding</c>, the migration is synchronous and cannot be canceled.
    /// </para>
    /// <para>
    /// On PostgreSQL, a statement may take one hour, unless the options or the connection string set a command timeout.
    /// It then waits for a lock for 2 seconds, or 30 if a pending command runs outside a transaction, unless the
    /// session has a <c>lock_timeout</c>.
    /// </para>
    /// <para>
    /// A retry must not repeat what a failed migration has committed. On PostgreSQL, the step therefore refuses raw SQL
    /// before a command outside a transaction, unless the database is new. On MySQL and MariaDB, it does not retry a
    /// migration that has begun until the job is run again or a build changes the migration.
    /// </para>
    /// <para>
    /// On SQLite, the step deletes the row that a killed migrator has left in <c>__EFMigrationsLock</c>. The overload
    /// that takes a function does not.
    /// </para>
    /// </remarks>
    /// <exception cref="ArgumentNullException"><paramref name="election"/> is null.</exception>
    public static ElectionBuilder AddMigrations<TContext>(this ElectionBuilder election)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(election);
        AddDatabaseClients<TContext>(election);
        election.Services.AddKeyedSingleton(election.Election, ContextLogin.Of<TContext>(election.Election));
        return election.AddMigrationStep(services => new ContextMigrationStep(
            election.Election,
            () => ContextScope.Create<TContext>(services, election.Election),
            CandidateFactory.GetOptions(services, election.Election).LeaseDuration,
            BootClock.Instance,
            CandidateFactory.CreateLogger(services)));
    }

    private static void AddDatabaseClients<TContext>(ElectionBuilder election)
        where TContext : DbContext
    {
        election.AddDatabaseClient(DatabaseClient.OfService(typeof(TContext)));
        election.AddDatabaseClient(new(typeof(IDbContextFactory<TContext>), CreateIfUnregistered, IsCreated: true));

        static TContext? CreateIfUnregistered(IServiceProvider services) => services.GetService<TContext>() is null
            ? services.GetService<IDbContextFactory<TContext>>()?.CreateDbContext()
            : null;
    }
}
