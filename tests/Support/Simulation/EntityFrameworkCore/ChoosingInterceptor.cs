using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Chooses the database whenever a connection is opened, as in an application with several tenants.</summary>
internal sealed class ChoosingInterceptor(string connectionString) : DbConnectionInterceptor
{
    public string ConnectionString { get; set; } = connectionString;

    /// <summary>A statement that runs on each connection after it has been opened, or null.</summary>
    public string? Statement { get; set; }

    public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection,
        ConnectionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default)
    {
        connection.ConnectionString = ConnectionString;
        return new(result);
    }

    public override async Task ConnectionOpenedAsync(
        DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        if (Statement is not { } statement)
            return;
        await using var command = connection.CreateCommand();
        command.CommandText = statement;
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
