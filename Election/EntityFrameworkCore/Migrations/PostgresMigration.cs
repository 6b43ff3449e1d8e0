using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>
/// Migrates a context on PostgreSQL. The default command timeout would end a long statement on every attempt, so it is
/// raised. It also bounded lock waits and dead connections, which get separate limits.
/// </summary>
internal sealed class PostgresMigration(DbContext context, TimeSpan leaseDuration, MigrationSessionWatch watch)
{
    private static readonly TimeSpan LongCommandTimeout = TimeSpan.FromHours(1);

    /// <summary>The application's queries queue behind a waiting statement, and a transaction can be retried.</summary>
    private static readonly TimeSpan ShortLockTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Npgsql's default command timeout. A concurrent index build must wait for open transactions.</summary>
    private static readonly TimeSpan LongLockTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The lock timeout that replaces the session's while the migration runs, if any.</summary>
    public TimeSpan? LockTimeout { get; private set; }

    private DatabaseFacade Database => context.Database;

    public async Task RunAsync(Func<CancellationToken, Task> migrate, CancellationToken cancellationToken)
    {
        var commandTimeout = Database.GetCommandTimeout();
        await OpenAsync(cancellationToken);
        try
        {
            var isDirect = await IsDirectAsync(cancellationToken);
            await using var transactions = await ConfigureAsync(isDirect, cancellationToken);
            await (isDirect ? watch.RunAsync(migrate, cancellationToken) : migrate(cancellationToken));
        }
        finally
        {
            Database.SetCommandTimeout(commandTimeout);
            await Database.CloseConnectionAsync();
        }
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        var creator = context.GetService<IRelationalDatabaseCreator>();
        if (!await creator.ExistsAsync(cancellationToken))
            await creator.CreateAsync(cancellationToken);

        await Database.OpenConnectionAsync(cancellationToken);
    }

    private async Task<PostgresMigrationTransactions> ConfigureAsync(bool isDirect, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        var pending = (await Database.GetPendingMigrationsAsync(cancellationToken)).ToList();
        if (pending.Count == 0 || HasCommandTimeout())
            return new(context, leaseDuration, lockTimeout: null);

        // Outside a transaction, only a session setting limits a lock wait, and a pooler may pass that to any client.
        var isTransactional = pending.TrueForAll(IsTransactional);
        if (!isTransactional && !isDirect)
            return new(context, leaseDuration, lockTimeout: null);

        Database.SetCommandTimeout(LongCommandTimeout);
        LockTimeout = await ChooseLockTimeoutAsync(isTransactional, cancellationToken);
        return new(context, leaseDuration, LockTimeout) { CoversSession = !isTransactional };
    }

    private async Task<TimeSpan?> ChooseLockTimeoutAsync(bool isTransactional, CancellationToken cancellationToken)
    {
        const string Query = "SELECT setting::int FROM pg_settings WHERE name = 'lock_timeout' AND source <> 'default'";
        if (await QueryAsync(Query, cancellationToken) is not int milliseconds)
            return isTransactional ? ShortLockTimeout : LongLockTimeout;

        // The default command timeout would have ended a longer wait.
        var isLonger = milliseconds == 0 || milliseconds > LongLockTimeout.TotalMilliseconds;
        return isLonger ? LongLockTimeout : null;
    }

    private bool HasCommandTimeout()
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = Database.GetDbConnection().ConnectionString };
        var isInConnectionString = settings.ContainsKey("Command Timeout") || settings.ContainsKey("CommandTimeout");
        return isInConnectionString || Database.GetCommandTimeout() is not null;
    }

    /// <summary>Only the generated commands show it, because the provider suppresses transactions too.</summary>
    private bool IsTransactional(string migrationId)
    {
        var assembly = context.GetService<IMigrationsAssembly>();
        var migration = assembly.CreateMigration(assembly.Migrations[migrationId], Database.ProviderName!);
        var model = context.GetService<IModelRuntimeInitializer>().Initialize(migration.TargetModel);
        var commands = context.GetService<IMigrationsSqlGenerator>().Generate(migration.UpOperations, model);
        return !commands.Any(command => command.TransactionSuppressed);
    }

    /// <summary>A pooler reports an invented process ID at login.</summary>
    private async Task<bool> IsDirectAsync(CancellationToken cancellationToken) =>
        Equals(await QueryAsync("SELECT pg_backend_pid()", cancellationToken), watch.FindBackend());

    private async Task<object?> QueryAsync(string sql, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        await using var command = Database.GetDbConnection().CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync(cancellationToken);
    }
}
