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
}
