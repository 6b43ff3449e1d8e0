using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Points a dedicated session at the election's tables.</summary>
internal static class TableLocation
{
    // The warm-up of every lease session writes to election_terms, so a table size of zero means that no node has used
    // it.
    private const string InUse = """
        SELECT terms::oid::bigint FROM to_regclass('election_terms') AS terms
        WHERE has_table_privilege(terms, 'UPDATE') AND pg_relation_size(terms) > 0
        """;

    /// <summary>
    /// Selects the tables for the session. A connection initializer may change the role or the search path. Nodes of
    /// releases that did not run the initializer use the tables of the login role, and using different tables alongside
    /// them would cause split brain. The login role's tables therefore take precedence if they are in use.
    /// </summary>
    public static async Task ApplyAsync(
        NpgsqlConnection connection, StoreConnections connections, CancellationToken cancellationToken)
    {
        if (connections.Schema is { } schema)
            await connection.RunAsync([PostgresSchema.SearchPath(schema, isLocal: false)], cancellationToken);
        if (!connections.HasInitializer)
            return;
        var initializerTable = await connection.RunAsync([new(InUse)], cancellationToken) as long?;
        NpgsqlBatchCommand[] reset = connections.Schema is null
            ? [new("RESET ROLE"), new("RESET search_path")]
            : [new("RESET ROLE")];
        var loginTable = await connection.RunAsync([new("BEGIN"), .. reset, new(InUse)], cancellationToken) as long?;
        if (loginTable is not null && initializerTable is not null && loginTable != initializerTable)
        {
            throw new UnsuitableServerException(
                "both the login's search path and the connection initializer's have election tables in use; " +
                "set the store's Schema option to the one in which this election's other nodes run");
        }

        // Rolling back restores the role and search path that the connection initializer set.
        await connection.RunAsync(
            [new(loginTable is not null && initializerTable is null ? "COMMIT" : "ROLLBACK")], cancellationToken);
    }
}
