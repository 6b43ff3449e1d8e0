using Microsoft.EntityFrameworkCore;

namespace AspireElection.Migrations;

/// <summary>Queries a server's catalog on a context's connection, without compiling an EF Core query.</summary>
internal static class CatalogQuery
{
    public static async Task<bool> HasRowAsync(DbContext context, string query, CancellationToken cancellationToken)
    {
        await context.Database.OpenConnectionAsync(cancellationToken);
        try
        {
            await using var command = context.Database.GetDbConnection().CreateCommand();
            command.CommandText = query;
            return await command.ExecuteScalarAsync(cancellationToken) is not null;
        }
        finally
        {
            await context.Database.CloseConnectionAsync();
        }
    }
}
