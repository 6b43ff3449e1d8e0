using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Points every connection of a store at the same tables.</summary>
internal static class TableLocation
{
    // The warm-up of every lease session writes to election_terms, so a table size of zero means that no node has
    // campaigned there.
    private const string FindTables = """
        SELECT relnamespace::regnamespace::text, pg_relation_size(oid) > 0,
            coalesce(has_table_privilege(to_regclass('election_ledger'), 'SELECT')
                AND has_table_privilege(to_regclass('election_log'), 'SELECT'), false)
        FROM pg_class WHERE oid = to_regclass('election_terms') AND has_table_privilege(oid, 'UPDATE')
        """;

    private const string HasLedgerRows =
        "SELECT EXISTS (SELECT FROM election_ledger) OR EXISTS (SELECT FROM election_log)";

    /// <summary>Selects the tables for a dedicated session.</summary>
    public static async Task ApplyAsync(
        NpgsqlConnection connection, StoreConnections connections, CancellationToken cancellationToken)
    {
        if (connections.Schema is { } schema)
            await connection.RunAsync([PostgresSchema.SearchPath(schema, isLocal: false)], cancellationToken);

        if (connections.HasInitializer)
            await ReviseInitializerAsync(connection, connections.Schema, cancellationToken);
    }

    /// <summary>
    /// Undoes a connection initializer's role and search path if the tables that are in use are those of the login.
    /// They may be older than the initializer, and other tables beside them would cause split brain.
    /// </summary>
    /// <exception cref="SplitTablesException">Both have tables that are in use.</exception>
    public static async Task ReviseInitializerAsync(
        NpgsqlConnection connection, string? schema, CancellationToken cancellationToken)
    {
        NpgsqlBatchCommand[] begin = schema is null
            ? [new("BEGIN")]
            : [new("BEGIN"), PostgresSchema.SearchPath(schema, isLocal: true)];
        await connection.RunAsync(begin, cancellationToken);
        var ofInitializer = await FindSchemaInUseAsync(connection, cancellationToken);
        NpgsqlBatchCommand[] reset = schema is null
            ? [new("RESET ROLE"), new("RESET search_path")]
            : [new("RESET ROLE")];
        await connection.RunAsync(reset, cancellationToken);
        var ofLogin = await FindSchemaInUseAsync(connection, cancellationToken);
        if (ofLogin is not null && ofInitializer is not null && ofLogin != ofInitializer)
            throw new SplitTablesException(ofLogin, ofInitializer);

        // Rolling back restores the role and search path that the connection initializer set.
        var usesLogin = ofLogin is not null && ofInitializer is null;
        await connection.RunAsync([new(usesLogin ? "COMMIT" : "ROLLBACK")], cancellationToken);
    }

    /// <summary>Returns the schema of the tables that the connection finds, if they have terms or a ledger.</summary>
    private static async Task<string?> FindSchemaInUseAsync(
        NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var found = await connection.QueryAsync(
            [new(FindTables)], row => (row.GetString(0), row.GetBoolean(1), row.GetBoolean(2)), cancellationToken);
        if (found is not [var (schema, hasTerms, hasLedger)])
            return null;

        if (hasTerms)
            return schema;

        return hasLedger && await connection.RunAsync([new(HasLedgerRows)], cancellationToken) is true ? schema : null;
    }
}
