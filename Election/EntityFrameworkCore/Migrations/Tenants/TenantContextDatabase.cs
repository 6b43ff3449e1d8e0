using System.Data.Common;
using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace AspireElection.Migrations;

/// <summary>A tenant's database, which the application's contexts for its key connect to.</summary>
/// <param name="step">The step that migrates it.</param>
/// <param name="scope">One of those contexts, which is disposed with this object.</param>
/// <param name="deployed">The migrations that the tenant step's version covers.</param>
/// <param name="clearPool">Closes the tenant's idle connections.</param>
internal sealed class TenantContextDatabase(
    IMigrationStep step, ContextScope scope, DeployedMigrations deployed, Action<DbConnection> clearPool)
    : ITenantDatabase
{
    /// <summary>Finds a type that is neither built in, nor an array, nor the row of a table.</summary>
    private const string FindCustomType = """
        SELECT 1 FROM pg_type t WHERE oid >= 16384 AND typcategory <> 'A'
            AND (typrelid = 0 OR (SELECT relkind FROM pg_class WHERE oid = typrelid) = 'c')
        LIMIT 1
        """;

    public IMigrationStep Step => step;

    /// <summary>An in-memory provider has no migrations, and its database does not outlive the process.</summary>
    public bool IsCoveredByVersion => IsRelational && deployed.Includes(scope.Context.Database.GetMigrations());

    private bool IsRelational => scope.Context.Database.IsRelational();

    public async Task<string> LocateAsync(CancellationToken cancellationToken)
    {
        if (!IsRelational)
            return "";

        var database = scope.Context.Database;
        var path = Providers.IsPostgres(database) ? await TryReadSearchPathAsync(cancellationToken) : null;
        var connection = Providers.GetConnection(database);
        var options = RelationalOptionsExtension.Extract(scope.Context.GetService<IDbContextOptions>());
        var history = $"{options.MigrationsHistoryTableSchema}.{options.MigrationsHistoryTableName}";
        return string.Join('\n', connection.DataSource, connection.Database, path, history);
    }

    public Task ThrowIfHistoryIsSharedAsync(CancellationToken cancellationToken) =>
        TenantTables.ThrowIfMissingAsync(scope.Context, cancellationToken);

    public async Task ReloadTypesAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("types");
        if (!Providers.IsPostgres(scope.Context.Database))
            return;

        // A reload takes longer than a typical migration.
        if (await CatalogQuery.ReadAsync(scope.Context, FindCustomType, cancellationToken) is not null)
            await NpgsqlTypes.ReloadAsync(scope.Context, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await using (scope)
        {
            if (IsRelational)
                clearPool(Providers.GetConnection(scope.Context.Database));
        }
    }

    /// <summary>An interceptor may select the tenant's schema, so that all tenants share one pool.</summary>
    private async Task<object?> TryReadSearchPathAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        try
        {
            return await CatalogQuery.ReadAsync(scope.Context, "SHOW search_path", cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The step creates a missing database, and reports any other error.
            return null;
        }
    }
}
