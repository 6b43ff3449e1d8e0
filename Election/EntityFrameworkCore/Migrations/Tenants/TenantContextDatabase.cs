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

    public string Address
    {
        get
        {
            if (!IsRelational)
                return "";

            var options = RelationalOptionsExtension.Extract(scope.Context.GetService<IDbContextOptions>());
            var connection = Providers.GetConnection(scope.Context.Database).ConnectionString;
            return $"{connection}\n{options.MigrationsHistoryTableSchema}\n{options.MigrationsHistoryTableName}";
        }
    }

    /// <summary>An in-memory provider has no migrations, and its database does not outlive the process.</summary>
    public bool IsCoveredByVersion => IsRelational && deployed.Includes(scope.Context.Database.GetMigrations());

    private bool IsRelational => scope.Context.Database.IsRelational();

    public Task ThrowIfHistoryIsSharedAsync(CancellationToken cancellationToken) =>
        TenantTables.ThrowIfMissingAsync(scope.Context, cancellationToken);

    public async Task ReloadTypesAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("types");
        if (!Providers.IsPostgres(scope.Context.Database))
            return;

        // A reload takes longer than a typical migration.
        if (await CatalogQuery.HasRowAsync(scope.Context, FindCustomType, cancellationToken))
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
}
