using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations.Operations;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>
/// Migrates a context on PostgreSQL. The default command timeout would end a long statement on every attempt, so it is
/// raised. It also bounded lock waits and dead connections, which get separate limits.
/// </summary>
internal sealed class PostgresMigration(
    DbContext context, Term term, TimeSpan leaseDuration, MigrationSessionWatch watch)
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
            var pending = await CheckPendingAsync(cancellationToken);
            await InvalidIndexes.DropAsync(context, pending, cancellationToken);
            // A retry within EF Core would accept the invalid index that its first attempt has left.
            var attempt = pending.TrueForAll(migration => migration.IsTransactional)
                ? migrate
                : token => new SingleAttempt(context).ExecuteAsync(migrate, token);
            var isDirect = await IsDirectAsync(cancellationToken);
            await using var transactions = await ConfigureAsync(pending, isDirect, cancellationToken);
            await (isDirect ? watch.RunAsync(attempt, cancellationToken) : attempt(cancellationToken));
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

    /// <summary>Returns the pending migrations, and throws if one is refused.</summary>
    private async Task<List<ContextMigration>> CheckPendingAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        var applied = (await Database.GetAppliedMigrationsAsync(cancellationToken)).ToList();
        var pending = Database.GetMigrations().Except(applied, StringComparer.OrdinalIgnoreCase)
            .Select(id => new ContextMigration(context, id)).ToList();
        pending.ForEach(PartialCommitCheck.ThrowIfMarkerIsUnknown);
        // A new database has no data to damage, and must accept the migrations that others have already applied.
        if (applied.Count > 0)
            pending.ForEach(PartialCommitCheck.ThrowIfSqlMayRepeat);
        else
            await CreateSchemaAsync(pending, cancellationToken);

        return pending;
    }

    /// <summary>EF Core creates a missing database, but not the schema that the search path names.</summary>
    private async Task CreateSchemaAsync(List<ContextMigration> pending, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        var sql = pending.SelectMany(migration => migration.Operations).OfType<SqlOperation>().Select(raw => raw.Sql);
        await SchemaSelection.CreateIfMissingAsync(Database.GetDbConnection(), term, sql, cancellationToken);
    }

    private async Task<PostgresMigrationTransactions> ConfigureAsync(
        List<ContextMigration> pending, bool isDirect, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        if (pending.Count == 0 || HasCommandTimeout())
            return new(context, leaseDuration, lockTimeout: null);

        // Outside a transaction, only a session setting limits a lock wait, and a pooler may pass that to any client.
        var isTransactional = pending.TrueForAll(migration => migration.IsTransactional);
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
