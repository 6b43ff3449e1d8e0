using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>Queries a server's catalog on a context's connection, without compiling an EF Core query.</summary>
internal static class CatalogQuery
{
    /// <summary>Returns the first value, or null if there is no row.</summary>
    public static async Task<object?> ReadAsync(DbContext context, string query, CancellationToken cancellationToken)
    {
        // Database.OpenConnectionAsync would add the execution strategy's retries, and log a missing database.
        var connection = context.GetService<IRelationalConnection>();
        await connection.OpenAsync(cancellationToken, errorsExpected: true);
        try
        {
            await using var command = connection.DbConnection.CreateCommand();
            command.CommandText = query;
            return await command.ExecuteScalarAsync(cancellationToken);
        }
        finally
        {
            await connection.CloseAsync();
        }
    }
}
