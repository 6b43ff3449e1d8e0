using AspireElection.Stores.Sql;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>
/// EF Core's migration lock on SQLite. It is a committed row that outlives a killed process, and EF Core waits for it
/// without a limit.
/// </summary>
internal static class SqliteMigrationLock
{
    private const string Table = "__EFMigrationsLock";

    /// <summary>
    /// How long a migrator outside the election, such as <c>dotnet ef</c>, has to finish or to begin its transaction,
    /// which then blocks the removal.
    /// </summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    /// <summary>Removes a lock that its owner does not release. The caller must hold the migration lease.</summary>
    public static async Task<bool> RemoveAbandonedAsync(
        DatabaseFacade database, TimeProvider clock, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        // Opening a connection would create the file, and EF Core turns on WAL only for a file that it creates.
        if (!await database.GetService<IRelationalDatabaseCreator>().ExistsAsync(cancellationToken))
            return false;
        var sqlite = Dialect.Of(SqlDialect.Sqlite);
        await database.OpenConnectionAsync(cancellationToken);
        try
        {
            if (await QueryAsync(sqlite.CountTables(sqlite.Name(null, Table))) is 0L ||
                await QueryAsync($"SELECT Timestamp FROM {Table}") is not { } acquired)
                return false;
            await Task.Delay(Grace, clock, cancellationToken);
            await using var delete = sqlite.CreateCommand(
                database.GetDbConnection(), $"DELETE FROM {Table} WHERE Timestamp = @p0", [acquired]);
            return await delete.ExecuteNonQueryAsync(cancellationToken) > 0;
        }
        finally
        {
            await database.CloseConnectionAsync();
        }

        async Task<object?> QueryAsync(string sql)
        {
            await using var command = sqlite.CreateCommand(database.GetDbConnection(), sql, []);
            return await command.ExecuteScalarAsync(cancellationToken);
        }
    }
}
