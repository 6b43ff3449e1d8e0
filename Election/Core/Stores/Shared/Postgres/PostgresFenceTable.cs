namespace AspireElection.Stores;

/// <summary>
/// Defines the fence table on PostgreSQL. The Postgres and Sql packages both create and write it, so that a term that
/// uses one of them also fences off an older term that uses the other.
/// </summary>
internal static class PostgresFenceTable
{
    public const string Columns =
        "election text PRIMARY KEY, token bigint NOT NULL, node_id text NOT NULL, incarnation text NOT NULL";

    /// <summary>The expression that a transaction evaluates before it creates the table.</summary>
    public static string CreationLock { get; } = PostgresScripts.CreationLock("fence");
}
