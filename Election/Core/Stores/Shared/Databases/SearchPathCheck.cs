using System.Data.Common;

namespace AspireElection.Stores;

/// <summary>
/// Reports once that PostgreSQL finds a table outside the first schema of the search path, so that it may belong to
/// another deployment. It is still used, because the first schema may have been created after it.
/// </summary>
internal sealed class SearchPathCheck(SearchPathCheck.Report report)
{
    private bool _isDone;

    public delegate void Report(string foundSchema, string firstSchema);

    /// <summary>Returns the columns that a query selects for <see cref="Inspect"/>.</summary>
    /// <param name="table">The table's name, quoted as in a statement.</param>
    public static string Columns(string table) => $"""
        (SELECT nspname::text FROM pg_namespace WHERE oid = (SELECT relnamespace FROM pg_class
            WHERE oid = to_regclass('{table.Replace("'", "''", StringComparison.Ordinal)}'))) AS found_schema,
        current_setting('search_path') AS search_path,
        CASE WHEN current_user = ANY (current_schemas(false)) THEN current_user::text END AS user_schema
        """;

    public void Inspect(DbDataReader row)
    {
        if (row["found_schema"] is not string found || Interlocked.Exchange(ref _isDone, true))
            return;

        var first = FirstSchema((string)row["search_path"], row["user_schema"] as string);
        if (first is not null && first != found)
            report(found, first);
    }

    /// <summary>Unlike <c>current_schema()</c>, this counts a schema that a skipped migration would create.</summary>
    public static string? FirstSchema(string searchPath, string? userSchema) => searchPath
        .Split(',', StringSplitOptions.TrimEntries)
        .Select(ParseIdentifier)
        .Select(name => name == "$user" ? userSchema : name)
        .FirstOrDefault(name => name is not (null or "" or "pg_catalog" or "pg_temp"));

    private static string ParseIdentifier(string name) => name is ['"', .. var quoted, '"']
        ? quoted.Replace("\"\"", "\"", StringComparison.Ordinal)
        : string.Concat(name.Select(letter => char.IsAscii(letter) ? char.ToLowerInvariant(letter) : letter));
}
