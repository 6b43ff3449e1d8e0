using System.Data.Common;
using AspireElection.Stores;

namespace AspireElection.Migrations;

/// <summary>Where PostgreSQL's search path leads to the table that lists the applied migrations.</summary>
/// <param name="Schema">The schema of the table.</param>
/// <param name="FirstSchema">The first schema of the path, which may not exist, or <c>$user</c>.</param>
/// <param name="CreationSchema">The schema in which an unqualified <c>CREATE TABLE</c> would create it.</param>
/// <param name="IsOwner">Whether the connection's role owns the table.</param>
internal sealed record HistoryLocation(string Schema, string? FirstSchema, string? CreationSchema, bool IsOwner)
{
    private const string UserSchema = SchemaSelection.OfUser;

    // A tenant's store creates its tables before the migrations run.
    private const string IsEmptyTenant = $"""
        SELECT {SchemaSelection.IsSelected} AND NOT EXISTS (
            SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE nspname = $1::name AND relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT starts_with(relname, 'election_')
                AND relname NOT IN ('node_records', 'applied_migrations', '__EFMigrationsHistory'))
        FROM pg_settings WHERE name = 'search_path'
        """;

    /// <summary>Whether the path names another schema first. One that is named after the user is no tenant.</summary>
    public bool MayBeForeign => FirstSchema is not (null or UserSchema) && FirstSchema != Schema;

    /// <summary>Whether the path begins with the role's own schema, but leads to the table of another role.</summary>
    public bool IsOfOtherRole => FirstSchema == UserSchema && CreationSchema != Schema && !IsOwner;

    /// <summary>Returns null if the search path does not lead to the table.</summary>
    /// <param name="connection">An open connection to PostgreSQL.</param>
    /// <param name="table">The table's name, quoted as in a statement.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    public static async Task<HistoryLocation?> FindAsync(
        DbConnection connection, string table, CancellationToken cancellationToken)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = Query(table);
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        return await row.ReadAsync(cancellationToken) ? Read(row) : null;
    }

    /// <summary>Returns the query of <see cref="FindAsync"/>, for a caller that sends it in a batch.</summary>
    public static string Query(string table) => $"""
        SELECT {SearchPathCheck.Columns(table)}, current_schema()::text AS creation_schema,
            (SELECT pg_get_userbyid(relowner) = current_user FROM pg_class
                WHERE oid = to_regclass('{table.Replace("'", "''", StringComparison.Ordinal)}')) AS is_owner
        """;

    /// <summary>Reads the row of <see cref="Query"/>.</summary>
    public static HistoryLocation? Read(DbDataReader row)
    {
        if (row["found_schema"] is not string found)
            return null;

        var userSchema = row["user_schema"] is string ? UserSchema : null;
        var first = SearchPathCheck.FirstSchema((string)row["search_path"], userSchema);
        return new(found, first, row["creation_schema"] as string, row["is_owner"] is true);
    }

    /// <summary>
    /// Whether the path begins with a tenant's schema that has no tables, so that the history and the tables further
    /// down the path are another deployment's.
    /// </summary>
    /// <param name="connection">An open connection with the same search path.</param>
    /// <param name="migrations">The SQL of the build's migrations. A schema that they create is no tenant's.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    public async Task<bool> IsForeignAsync(
        DbConnection connection, IEnumerable<string> migrations, CancellationToken cancellationToken)
    {
        if (!MayBeForeign)
            return false;

        await using var command = connection.CreateCommand();
        command.CommandText = IsEmptyTenant;
        var schema = command.CreateParameter();
        schema.Value = FirstSchema;
        command.Parameters.Add(schema);
        return await command.ExecuteScalarAsync(cancellationToken) is true &&
            !SchemaSelection.IsCreatedBy(migrations, FirstSchema!);
    }
}
