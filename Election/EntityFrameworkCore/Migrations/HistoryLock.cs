using AspireElection.Stores;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>Explains a timeout on PostgreSQL that was a wait for EF Core's lock on its history table.</summary>
internal static class HistoryLock
{
    // A later transaction, such as another replica's check, has only been waiting behind the migration. The server
    // hides the start of another user's transaction.
    private const string FindHolder = """
        SELECT format('session %s (user %L, application %L)', pid, usename, application_name)
        FROM pg_locks l JOIN pg_stat_activity a USING (pid)
        WHERE (l.database, relation) = (datid, to_regclass($1)::oid) AND datname = current_database() AND granted
            AND pid <> pg_backend_pid() AND coalesce(xact_start < clock_timestamp() - $2, true)
        ORDER BY xact_start LIMIT 1
        """;

    /// <summary>Returns null if no other session has held a lock on the table for most of the attempt.</summary>
    public static async Task<string?> ExplainAsync(
        DbContext context, Exception failure, TimeSpan duration, CancellationToken cancellationToken)
    {
        var options = RelationalOptionsExtension.Extract(context.GetService<IDbContextOptions>());
        var table = context.GetService<ISqlGenerationHelper>().DelimitIdentifier(
            options.MigrationsHistoryTableName ?? HistoryRepository.DefaultTableName,
            options.MigrationsHistoryTableSchema);
        if (await TryFindHolderAsync(context, table, duration, cancellationToken) is not { } holder)
            return null;

        return $"{context.GetType().Name} needs an exclusive lock on {table} to migrate or to seed, but the " +
            $"{UntrustedText.Line(holder)} holds a lock on it, as a backup does. The attempt is retried. To start " +
            $"during a backup, seed in a separate step. ({failure.GetBaseException().Message})";
    }

    private static async Task<string?> TryFindHolderAsync(
        DbContext context, string table, TimeSpan duration, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        try
        {
            await using var command = context.Database.GetDbConnection().CreateCommand();
            command.CommandText = FindHolder;
            foreach (var value in (object[])[table, duration / 2])
            {
                var parameter = command.CreateParameter();
                parameter.Value = value;
                command.Parameters.Add(parameter);
            }

            return await command.ExecuteScalarAsync(cancellationToken) as string;
        }
        catch (Exception)
        {
            // The timeout has broken the connection, so the server was not merely waiting for a lock.
            return null;
        }
    }
}
