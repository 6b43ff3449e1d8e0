using System.Data.Common;
using AspireElection.Stores;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>Reads a context's history table on PostgreSQL, and checks in which schema it was found.</summary>
internal static class PostgresHistory
{
    public static async Task<IEnumerable<string>> ReadPendingAsync(
        DbContext context, SearchPathCheck searchPath, CancellationToken cancellationToken)
    {
        // Both queries use one connection. Database.OpenConnectionAsync would add the execution strategy's retries.
        var connection = context.GetService<IRelationalConnection>();
        await connection.OpenAsync(cancellationToken);
        try
        {
            await LocateAsync(context, searchPath, cancellationToken);
            return await context.Database.GetPendingMigrationsAsync(cancellationToken);
        }
        finally
        {
            await connection.CloseAsync();
        }
    }

    private static async Task LocateAsync(
        DbContext context, SearchPathCheck searchPath, CancellationToken cancellationToken)
    {
        var options = RelationalOptionsExtension.Extract(context.GetService<IDbContextOptions>());
        if (searchPath.IsDone || options.MigrationsHistoryTableSchema is not null)
            return;

        var table = context.GetService<ISqlGenerationHelper>()
            .DelimitIdentifier(options.MigrationsHistoryTableName ?? HistoryRepository.DefaultTableName);
        await using var command = context.Database.GetDbConnection().CreateCommand();
        command.CommandText = $"SELECT {SearchPathCheck.Columns(table)}";
        try
        {
            await using var row = await command.ExecuteReaderAsync(cancellationToken);
            if (await row.ReadAsync(cancellationToken))
                searchPath.Inspect(row);
        }
        catch (DbException refused) when (refused.SqlState is not null && !refused.IsTransient)
        {
            // A user who may not read the catalog can still read the history.
        }
    }
}
