namespace AspireElection.Stores;

/// <summary>The PL/pgSQL that the PostgreSQL store and the SQL store share.</summary>
internal static class PostgresScripts
{
    /// <summary>
    /// Creates the first schema on the search path if none of them exists. The migration that would create it has to
    /// wait for the election.
    /// </summary>
    public const string CreateCurrentSchema =
        "IF current_schema() IS NULL THEN EXECUTE coalesce((SELECT format('CREATE SCHEMA %I', " +
        "CASE WHEN s LIKE '\"%' THEN btrim(s, '\"') ELSE lower(s) END) " +
        "FROM regexp_split_to_table(current_setting('search_path'), ' *, *') s " +
        "WHERE btrim(s, '\"') NOT IN ('$user', '') LIMIT 1), ''); END IF; ";

    /// <summary>
    /// Returns the expression that serializes the creation of one kind of table. <c>IF NOT EXISTS</c> is not enough:
    /// concurrent sessions collide in the catalog (23505). Nodes of all releases must use the same text.
    /// </summary>
    public static string CreationLock(string kind) =>
        $"pg_advisory_xact_lock(hashtextextended('AspireElection {kind}', 0))";
}
