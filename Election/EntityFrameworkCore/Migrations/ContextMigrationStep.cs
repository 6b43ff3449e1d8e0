using System.Data.Common;
using System.Security.Cryptography;
using System.Text;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.EntityFrameworkCore;
using AspireElection.Stores.Sql;
using AspireElection.Telemetry;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.Logging;

namespace AspireElection.Migrations;

/// <summary>Applies the pending migrations of a context.</summary>
internal sealed class ContextMigrationStep : IMigrationStep, IMigrationHistory
{
    private readonly string _election;
    private readonly Func<ContextScope> _createContext;
    private readonly TimeSpan _leaseDuration;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly PostgresHistory _history;
    private readonly MigrationChecksums _checksums = new();
    private readonly bool _hasDoubtfulAddress;
    private readonly bool _hasSchema;
    private readonly bool _hasSeeding;
    private readonly bool _seedsSynchronously;

    /// <exception cref="InvalidOperationException">The context has no migrations, or EF Core skips one.</exception>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    public ContextMigrationStep(
        string election, Func<ContextScope> createContext, TimeSpan leaseDuration, TimeProvider clock, ILogger logger)
    {
        _election = election;
        _createContext = createContext;
        _leaseDuration = leaseDuration;
        _clock = clock;
        _logger = logger;
        _history = new(new(election, logger));
        using var scope = createContext();
        var context = scope.Context;
        ContextType = context.GetType();
        _hasSchema = !Providers.IsInMemory(context.Database);
        // A migration run would log and record the driver's message, which may quote a password.
        if (context.Database.IsRelational())
        {
            _hasDoubtfulAddress = Providers.HasDoubtfulAddress(context.Database);
            SkippedMigrations.ThrowIfAny(context, election);
        }

        HasSharedConnection = scope.HasSharedConnection();
        var options = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>();
        _seedsSynchronously = options is { Seeder: not null, AsyncSeeder: null };
        _hasSeeding = _seedsSynchronously || options?.AsyncSeeder is not null;
        string[] migrations = context.Database.IsRelational() ? [.. context.Database.GetMigrations()] : [];
        if (_hasSchema && migrations.Length == 0)
        {
            throw new InvalidOperationException(
                $"Election '{election}': {context.GetType().Name} has no migrations. Add one with 'dotnet ef " +
                "migrations add', set MigrationsAssembly if they are in another project, or remove AddMigrations.");
        }

        var identity = string.Join('\n', migrations.Prepend(context.GetType().ToString()));
        Version = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, 16);
    }

    public Type ContextType { get; }

    public string Name => ContextType.Name;

    public string Version { get; }

    public string? VersionedName => null;

    public string? SkipReason => null;

    /// <summary>EF Core seeds on each call of <c>Migrate</c>, also when no migration is pending.</summary>
    public bool RunsAtEachStart => _hasSchema && _hasSeeding;

    public bool HasSharedConnection { get; }

    public async Task<bool> IsUpToDateAsync(CancellationToken cancellationToken) =>
        !_hasSchema || await IsolatedTask.Start(async () =>
        {
            await using var scope = _createContext();
            return !await HasPendingAsync(scope.Context, cancellationToken);
        });

    public async Task<bool> IsEmptyAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        await using var scope = _createContext();
        return !_hasSchema || !(await scope.Context.Database.GetAppliedMigrationsAsync(cancellationToken)).Any();
    }

    /// <summary>EF Core compares the model before it migrates, and caches most of that work.</summary>
    public void Prepare()
    {
        if (HasSharedConnection)
            return;

        using var scope = _createContext();
        if (scope.Context.Database.IsRelational())
        {
            _ = scope.Context.Database.HasPendingModelChanges();
            _ = new ContextMigration(scope.Context, scope.Context.Database.GetMigrations().Last()).Commands;
        }
    }

    public async Task CheckAsync(IReadOnlyList<IMigrationStep> allSteps, CancellationToken cancellationToken)
    {
        // The step checks its history when it runs, which is early enough if no other step precedes it.
        if (allSteps[0] == this)
            return;

        await using var scope = _createContext();
        if (Providers.IsPostgres(scope.Context.Database))
            await _history.CheckAsync(scope.Context, cancellationToken);
    }

    /// <summary>EF Core would refuse a changed model, but it is not called if no migration is pending.</summary>
    public string? ReportMismatch()
    {
        using var scope = _createContext();
        if (!HasChangedModel(scope.Context))
            return null;

        var name = scope.Context.GetType().Name;
        ContextLog.ModelChanged(_logger, _election, name);
        return $"the model of {name} has changed since its last migration. Run 'dotnet ef migrations add'.";
    }

    public Task AllowRetryAsync(CancellationToken cancellationToken) => HideAddressAsync(async () =>
    {
        await using var scope = _createContext();
        if (Providers.IsMySql(scope.Context.Database))
            await new MySqlMigration(scope.Context, _election, _checksums).AllowRetryAsync(cancellationToken);
    });

    public Task RunAsync(JobContext context, CancellationToken cancellationToken) =>
        HideAddressAsync(() => ApplyPendingAsync(context.Term, cancellationToken));

    private async Task HideAddressAsync(Func<Task> useDatabase)
    {
        try
        {
            await useDatabase();
        }
        catch (Exception failure) when (_hasDoubtfulAddress && failure.GetBaseException() is DbException)
        {
            throw new InvalidOperationException(
                $"Migrating {Name} threw {failure.GetType().Name} {DoubtfulAddress.Placeholder}. Check that its " +
                "connection string has the form keyword=value;…, and see the log of EF Core.");
        }
    }

    private async Task ApplyPendingAsync(Term term, CancellationToken cancellationToken)
    {
        if (!_hasSchema)
            return;

        await using var scope = _createContext();
        // Even with nothing pending, EF Core would need the permission to create its history table.
        if (await IsKnownToBeUpToDateAsync(scope.Context, cancellationToken) && !RunsAtEachStart)
            return;

        var database = scope.Context.Database;
        if (IsTestSubstitute(database))
        {
            await (_seedsSynchronously
                ? RunBlockingAsync(() => database.EnsureCreated())
                : database.EnsureCreatedAsync(cancellationToken));
            return;
        }

        if (Providers.IsSqlite(database) &&
            await SqliteMigrationLock.RemoveAbandonedAsync(database, _clock, cancellationToken))
            ContextLog.MigrationLockRemoved(_logger, _election, scope.Context.GetType().Name);
        if (Providers.IsPostgres(database))
        {
            var watch = new MigrationSessionWatch(database.GetDbConnection(), _createContext, _leaseDuration, _clock);
            var migration = new PostgresMigration(scope.Context, term, _leaseDuration, watch);
            await migration.RunAsync(
                async token =>
                {
                    await _history.ThrowIfMisplacedAsync(scope.Context, token);
                    await MigrateAsync(scope.Context, migration.LockTimeout, token);
                },
                cancellationToken);
            return;
        }

        if (Providers.IsMySql(database))
        {
            var migration = new MySqlMigration(scope.Context, _election, _checksums);
            await migration.RunAsync(token => MigrateAsync(scope.Context, lockTimeout: null, token), cancellationToken);
            return;
        }

        await MigrateAsync(scope.Context, lockTimeout: null, cancellationToken);
        // The store could not mark a database that did not exist yet.
        if (Providers.IsSqlite(database) && SqliteSibling.Locate(database.GetDbConnection()) is { } sibling &&
            File.Exists(database.GetDbConnection().DataSource + SqliteSibling.Suffix))
        {
            SqliteMarker.Synchronize(
                scope.Context,
                sibling,
                () => ContextLog.JobStatesDeleted(_logger, _election, scope.Context.GetType().Name));
        }
    }

    private async Task<bool> IsKnownToBeUpToDateAsync(DbContext context, CancellationToken cancellationToken)
    {
        try
        {
            return !await HasPendingAsync(context, cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // EF Core creates a missing database, and reports any other error again.
            return false;
        }
    }

    private static bool HasChangedModel(DbContext context)
    {
        var database = context.Database;
        if (!database.IsRelational() || database.GetService<IMigrationsAssembly>().ModelSnapshot is null)
            return false;

        var warnings = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>();
        var behavior = warnings?.WarningsConfiguration.GetBehavior(RelationalEventId.PendingModelChangesWarning);
        // With either setting, the application has allowed EF Core to migrate despite a changed model.
        if (behavior is WarningBehavior.Ignore or WarningBehavior.Log)
            return false;

        try
        {
            return !IsTestSubstitute(database) && database.HasPendingModelChanges();
        }
        catch (Exception)
        {
            // The comparison needs the design-time model, which an application does not need to start.
            return false;
        }
    }

    /// <summary>EF Core's asynchronous methods refuse a context that has only <c>UseSeeding</c>.</summary>
    private static Task RunBlockingAsync(Action action) => Task.Factory.StartNew(
        action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>
    /// Whether a test has replaced another provider with in-memory SQLite. EF Core refuses to apply that provider's
    /// migrations, because their snapshot does not match the model.
    /// </summary>
    private static bool IsTestSubstitute(DatabaseFacade database) =>
        Providers.IsSqlite(database) && SqliteSibling.Locate(database.GetDbConnection()) is null &&
        database.GetService<IMigrationsAssembly>().ModelSnapshot is not null && database.HasPendingModelChanges();

    private async Task MigrateAsync(DbContext context, TimeSpan? lockTimeout, CancellationToken cancellationToken)
    {
        var database = context.Database;
        var startedAt = _clock.GetTimestamp();
        try
        {
            await (_seedsSynchronously ? RunBlockingAsync(database.Migrate) : database.MigrateAsync(cancellationToken));
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            if (MigrationTimeouts.Explain(context, failure, lockTimeout) is not { } explanation)
                throw;

            var blocked = Providers.IsPostgres(database)
                ? await HistoryLock.ExplainAsync(context, failure, _clock.GetElapsedTime(startedAt), cancellationToken)
                : null;
            throw new TimeoutException(blocked ?? explanation, failure);
        }
    }

    private async Task<bool> HasPendingAsync(DbContext context, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        var pending = Providers.IsPostgres(context.Database)
            ? await _history.ReadPendingAsync(context, cancellationToken)
            : await context.Database.GetPendingMigrationsAsync(cancellationToken);
        return pending.Any();
    }
}
