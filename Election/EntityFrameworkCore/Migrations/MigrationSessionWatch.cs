using System.Data.Common;
using System.Reflection;
using AspireElection.Stores.EntityFrameworkCore;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace AspireElection.Migrations;

/// <summary>
/// Cancels a migration whose PostgreSQL session the server has ended. The application's connection has no TCP
/// keepalives by default, so if it has gone silent, it would wait for the whole command timeout.
/// </summary>
/// <param name="connection">The connection that migrates, which must not be to a pooler.</param>
/// <param name="createContext">Creates the context that checks for the session.</param>
/// <param name="interval">The time between two checks.</param>
/// <param name="clock">The clock for the interval.</param>
internal sealed class MigrationSessionWatch(
    DbConnection connection, Func<ContextScope> createContext, TimeSpan interval, TimeProvider clock)
{
    /// <summary>Returns Npgsql's public <c>ProcessID</c>, or null if the connection is closed.</summary>
    public int? FindBackend()
    {
        try
        {
            return connection.GetType().GetProperty("ProcessID")?.GetValue(connection) as int?;
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }

    public async Task RunAsync(Func<CancellationToken, Task> migrate, CancellationToken cancellationToken)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var migrating = migrate(abort.Token);
        while (!await migrating.CompletesWithinAsync(interval, clock, CancellationToken.None))
        {
            var check = HasEndedAsync();
            if (await Task.WhenAny(migrating, check) == migrating || !await check)
                continue;

            await abort.CancelAsync();
            await migrating.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new IOException("The server has ended the migration's session, whose connection had gone silent.");
        }

        await migrating;
    }

    private async Task<bool> HasEndedAsync()
    {
        using var untraced = Untraced.Start("bookkeeping");
        try
        {
            await using var scope = createContext();
            var database = scope.Context.Database;
            if (FindBackend() is not { } backend || database.GetDbConnection() == connection)
                return false;

            // An execution strategy may reconnect during the query.
            return await IsMissingAsync(database, backend) && FindBackend() == backend;
        }
        catch (Exception)
        {
            // A check that fails says nothing about the migration's session.
            return false;
        }
    }

    private static async Task<bool> IsMissingAsync(DatabaseFacade database, int backend)
    {
        await database.OpenConnectionAsync();
        try
        {
            await using var command = database.GetDbConnection().CreateCommand();
            command.CommandText = FormattableString.Invariant(
                $"SELECT NOT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE pid = {backend})");
            return await command.ExecuteScalarAsync() is true;
        }
        finally
        {
            await database.CloseConnectionAsync();
        }
    }
}
