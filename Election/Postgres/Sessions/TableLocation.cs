using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Points a dedicated session at the election's tables.</summary>
internal static class TableLocation
{
    // The warm-up of every lease session writes to the table, so an empty file means that no node has used it.
    private const string InUse = """
        SELECT (has_table_privilege(terms, 'UPDATE') AND pg_relation_size(terms) > 0) IS TRUE
        FROM to_regclass('election_terms') AS terms
        """;

    /// <summary>
    /// A connection initializer may change the role or the search path. Nodes of releases that did not run it elect in
    /// the tables of the login role, and electing elsewhere beside them would give two leaders. Those tables therefore
    /// win if they are in use and the initializer's are not.
    /// </summary>
    public static async Task ApplyAsync(NpgsqlConnection connection, StoreConnections connections, CancellationToken cancellationToken)
    {
        if (connections.Schema is { } schema)
            await connection.RunAsync([PostgresSchema.SearchPath(schema, isLocal: false)], cancellationToken);
        if (!connections.HasInitializer || await connection.RunAsync([new(InUse)], cancellationToken) is true)
            return;
        NpgsqlBatchCommand[] reset = connections.Schema is null ? [new("RESET ROLE"), new("RESET search_path")] : [new("RESET ROLE")];
        // Rolling back restores what the initializer set.
        var isInUse = await connection.RunAsync([new("BEGIN"), .. reset, new(InUse)], cancellationToken) is true;
        await connection.RunAsync([new(isInUse ? "COMMIT" : "ROLLBACK")], cancellationToken);
    }
}
