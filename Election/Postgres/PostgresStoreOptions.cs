namespace AspireElection.Stores.Postgres;

/// <summary>Options of the PostgreSQL store. They must be the same on every node of an election.</summary>
public sealed class PostgresStoreOptions
{
    /// <summary>
    /// The schema of the election's tables, which is created if the user has the permission. The default, null, is the
    /// first schema of the user's search path.
    /// </summary>
    public string? Schema { get; set; }

    /// <summary>
    /// Whether the connection goes through a pooler in session mode, such as PgBouncer with <c>pool_mode = session</c>.
    /// With the default, false, any pooler is refused. A pooler in transaction or statement mode is always refused.
    /// </summary>
    public bool BehindSessionPooler { get; set; }
}
