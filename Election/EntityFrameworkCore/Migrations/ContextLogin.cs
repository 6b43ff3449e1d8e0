using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>Logs in with a context's connection, while another thread creates the elections.</summary>
internal static class ContextLogin
{
    public static DatabaseLogin Of<TContext>(string election)
        where TContext : DbContext =>
        new(services => Prepare(ContextScope.Create<TContext>(services, election)));

    private static Func<CancellationToken, Task>? Prepare(ContextScope scope)
    {
        IRelationalConnection? connection = null;
        try
        {
            var database = scope.Context.Database;
            // Opening a SQLite connection would create its file, which EF Core then takes for an existing database.
            var hasServer = database.IsRelational() && !Providers.IsSqlite(database);
            if (hasServer && !scope.HasSharedConnection())
                connection = scope.Context.GetService<IRelationalConnection>();

            return connection is null ? null : cancellationToken => LogInAsync(scope, connection, cancellationToken);
        }
        finally
        {
            if (connection is null)
                scope.Dispose();
        }
    }

    private static async Task LogInAsync(
        ContextScope scope, IRelationalConnection connection, CancellationToken cancellationToken)
    {
        await using (scope)
        {
            await connection.OpenAsync(cancellationToken, errorsExpected: true);
            await connection.CloseAsync();
        }
    }
}
