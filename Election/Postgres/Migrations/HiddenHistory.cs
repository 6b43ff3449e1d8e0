using AspireElection.Stores.Postgres;
using Npgsql;

namespace AspireElection.Migrations;

/// <summary>Finds an <c>applied_migrations</c> that a new default search path no longer leads to.</summary>
internal static class HiddenHistory
{
    // A path that the connection sets selects a deployment on purpose. A table that this user may not write, or whose
    // fence it may not read, has not recorded this user's files.
    private const string FindCandidates = """
        SELECT quote_ident(nspname), fence.oid IS NOT NULL
        FROM pg_class history JOIN pg_namespace n ON n.oid = history.relnamespace
            LEFT JOIN pg_class fence ON fence.relnamespace = n.oid AND fence.relname = 'election_fence'
        WHERE history.relname = 'applied_migrations' AND nspname <> ALL (current_schemas(false))
            AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = history.oid AND attname = 'node_id')
            AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(history.oid, 'INSERT')
            AND has_table_privilege(fence.oid, 'SELECT') IS NOT false
            AND (SELECT source NOT IN ('client', 'session') FROM pg_settings WHERE name = 'search_path')
        ORDER BY 1
        """;

    /// <summary>Prevents a second history. The caller has found none on the search path.</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="election">The name of the election, or of its migration lease.</param>
    /// <param name="cancellationToken">Cancels the queries.</param>
    public static async Task ThrowIfExistsAsync(
        NpgsqlConnection connection, string election, CancellationToken cancellationToken)
    {
        var candidates = await connection.QueryAsync(
            [new(FindCandidates)], row => new Location(row.GetString(0), row.GetBoolean(1)), cancellationToken);
        foreach (var (schema, hasFence) in candidates)
        {
            // Each file is applied in a fenced transaction, so the fence shows which elections have used the schema.
            var hasUsed = Sql.Command(
                $"SELECT true FROM {schema}.election_fence WHERE election IN ($1, $1 || '.migrations')", election);
            if (hasFence && await connection.RunAsync([hasUsed], cancellationToken) is null)
                continue;

            throw new InvalidOperationException(
                $"applied_migrations is in the schema {schema}, which the default search_path lacks, so all files " +
                $"would run again. Add {schema} to that path, or move the table with ALTER TABLE … SET SCHEMA. If " +
                "it is another deployment's, set Search Path in the connection string.");
        }
    }

    private sealed record Location(string Schema, bool HasFence);
}
