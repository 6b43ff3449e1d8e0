using AspireElection.Fencing;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Hosting;

/// <summary>Adds SQL files to an election's migrations.</summary>
public static class SqlMigrationsExtensions
{
    /// <summary>
    /// Adds a step to the job <c>migrations</c> that applies the <c>.sql</c> files of a folder to the host's
    /// <see cref="NpgsqlDataSource"/>, or else to the database of <c>UsePostgres(name)</c>. Each file is applied once,
    /// in the order of <see cref="SqlMigration.InFolder"/>. A missing database is created.
    /// </summary>
    /// <remarks>
    /// Each file is one fenced transaction, unless its first line is <c>-- aspire-election:no-transaction</c>. The
    /// table <c>applied_migrations</c> records what was applied. A file that was changed, copied or merged late, or
    /// that would not do what its author meant, fails the job before any file is applied.
    /// </remarks>
    /// <param name="election">The election, which may use any store.</param>
    /// <param name="folder">
    /// An absolute path, or one relative to the application's folder, to which the build must copy the files. Default
    /// <c>Migrations</c>.
    /// </param>
    public static ElectionBuilder AddSqlMigrations(this ElectionBuilder election, string folder = "Migrations") =>
        election.AddSqlMigrations(_ => SqlMigration.InFolder(folder));

    /// <inheritdoc cref="AddSqlMigrations(ElectionBuilder, string)"/>
    /// <param name="election">The election, which may use any store.</param>
    /// <param name="folder">An absolute path, or one relative to the application's folder.</param>
    /// <param name="configure">Sets the step's options.</param>
    public static ElectionBuilder AddSqlMigrations(
        this ElectionBuilder election, string folder, Action<SqlMigrationOptions> configure) =>
        election.AddSqlMigrations(_ => SqlMigration.InFolder(folder), configure);

    /// <summary>
    /// Adds a step to the job <c>migrations</c> that applies SQL from any source, such as
    /// <see cref="SqlMigration.InAssembly"/>, once and in the given order.
    /// </summary>
    /// <param name="election">The election, which may use any store.</param>
    /// <param name="files">Returns the migration files. Called once, when the election is created.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    public static ElectionBuilder AddSqlMigrations(
        this ElectionBuilder election, Func<IServiceProvider, IReadOnlyList<SqlMigration>> files) =>
        election.AddSqlMigrations(files, _ => { });

    /// <summary>
    /// Adds a step to the job <c>migrations</c> that applies SQL from any source once and in the given order, with
    /// options.
    /// </summary>
    /// <param name="election">The election, which may use any store.</param>
    /// <param name="files">Returns the migration files. Called once, when the election is created.</param>
    /// <param name="configure">Sets the step's options.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    public static ElectionBuilder AddSqlMigrations(
        this ElectionBuilder election,
        Func<IServiceProvider, IReadOnlyList<SqlMigration>> files,
        Action<SqlMigrationOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(files);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new SqlMigrationOptions();
        configure(options);
        EnsureCreatedFilter.Hide(AppliedMigrations.Table, PostgresFence.Table);
        var name = election.Election;
        var named = options.Database is null
            ? null
            : PostgresElectionExtensions.AddNamedDatabase(election, options.Database);
        election.Services.AddKeyedSingleton(
            name, new DatabaseLogin(services => PrepareLogin(TargetDatabase.Of(election, named, services))));
        return election.AddMigrationStep(services => new SqlMigrationStep(
            name,
            TargetDatabase.Of(election, named, services),
            files(services),
            options,
            CandidateFactory.GetOptions(services, name).LeaseDuration,
            CandidateFactory.CreateLogger(services))
        {
            IsObserver = CandidateFactory.GetOptions(services, name).Observer,
        });
    }

    private static Func<CancellationToken, Task>? PrepareLogin(TargetDatabase? target)
    {
        if (target?.Find() is not { } database)
            return null;

        return async cancellationToken =>
        {
            await using var connection = await database.OpenWritableAsync(cancellationToken);
        };
    }
}
