using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Options of the PostgreSQL store. All nodes of an election must use the same database and schema.</summary>
public sealed class PostgresStoreOptions
{
    /// <summary>
    /// An Npgsql connection string, such as <c>Host=db;Database=app;Username=app;Password=…</c>, a <c>postgres://</c>
    /// URL, or libpq keywords. Its data source is shared by the host's elections and disposed with the host. It takes
    /// precedence over a name passed to <c>UsePostgres</c>. The default, null, uses that name, or else the host's
    /// <see cref="NpgsqlDataSource"/>.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// The schema of the election's tables, which is created if the user has the permission. The default, null, is the
    /// first schema of the user's search path that has the tables, or else the first that exists.
    /// </summary>
    public string? Schema { get; set; }

    /// <summary>
    /// Whether the connection goes through a pooler in session mode, such as PgBouncer with <c>pool_mode = session</c>.
    /// With the default, false, any pooler is refused. A pooler in transaction or statement mode is always refused.
    /// </summary>
    public bool BehindSessionPooler { get; set; }

    /// <param name="hasDataSource">Whether the application has passed an existing data source.</param>
    internal IEnumerable<string> Validate(bool hasDataSource)
    {
        if (ConnectionString is null)
            yield break;
        if (hasDataSource)
        {
            yield return
                $"{nameof(ConnectionString)} is set, but UsePostgres was also given a data source; remove one of them";
        }
        else if (!PostgresConnectionString.TryRead(ConnectionString, out _, out var problem))
        {
            yield return $"{nameof(ConnectionString)} {problem}";
        }
    }
}
