using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Migrations;

/// <summary>
/// Checks that a tenant's history is its own. If the schemas of several tenants share one, EF Core migrates the first
/// tenant, and finds nothing pending for the others.
/// </summary>
internal static class TenantTables
{
    /// <exception cref="InvalidOperationException">No table of the default schema exists.</exception>
    public static async Task ThrowIfMissingAsync(DbContext context, CancellationToken cancellationToken)
    {
        if (FindLookup(context.Database) is not { } lookup || ListTables(context) is not [var first, ..] tables)
            return;

        using var untraced = Untraced.Start("bookkeeping");
        var text = context.GetService<IRelationalTypeMappingSource>().GetMapping(typeof(string));
        var conditions = tables.Select(table => $"{lookup}({text.GenerateSqlLiteral(table)}) IS NOT NULL");
        var query = $"SELECT 1 WHERE {string.Join(" OR ", conditions)}";
        if (await CatalogQuery.ReadAsync(context, query, cancellationToken) is not null)
            return;

        throw new InvalidOperationException(
            $"Its history lists all migrations, but it has none of their tables, such as {first}. Each tenant's " +
            "schema needs a separate history table, and migrations that create their tables in that schema. On " +
            "PostgreSQL, select it only with Search Path in the connection string.");
    }

    /// <summary>Returns the function that resolves a table's name, or null if the server has no schemas.</summary>
    private static string? FindLookup(DatabaseFacade database)
    {
        if (Providers.IsPostgres(database))
            return "to_regclass";

        return Providers.IsSqlServer(database) ? "OBJECT_ID" : null;
    }

    /// <summary>Tenants may share the tables of other schemas, and a type without a key may have no table.</summary>
    private static List<string> ListTables(DbContext context)
    {
        var sql = context.GetService<ISqlGenerationHelper>();
        var schema = context.Model.GetDefaultSchema();
        return
        [
            .. context.Model.GetEntityTypes()
                .Where(type => type.FindPrimaryKey() is not null && type.GetSchema() == schema)
                .Select(type => type.GetTableName())
                .OfType<string>()
                .Distinct()
                .Select(table => sql.DelimitIdentifier(table, schema)),
        ];
    }
}
