using System.Data.Common;

namespace AspireElection.Stores.Sql;

/// <summary>Reads where a SQLite connection string keeps its database.</summary>
internal static class SqliteSource
{
    public const string UriScheme = "file:";

    /// <summary>
    /// Returns the data source as it was written, or null if the database is in memory or temporary, so that no other
    /// process can open it.
    /// </summary>
    public static string? FindFile(string connectionString)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connectionString };
        var source = SqlTarget.Find(settings, "DataSource", "Filename", "FullUri", "Uri") ?? string.Empty;
        var path = source;
        List<string> parameters =
            [$"mode={SqlTarget.Find(settings, "Mode")}", $"vfs={SqlTarget.Find(settings, "Vfs", "VfsName")}"];
        if (source.StartsWith(UriScheme, StringComparison.OrdinalIgnoreCase))
        {
            var parts = source[UriScheme.Length..].Split('#')[0].Split('?', 2);
            path = Uri.UnescapeDataString(RemoveAuthority(parts[0]));
            if (parts is [_, var query])
                parameters.AddRange(query.Split('&').Select(parameter => Uri.UnescapeDataString(parameter)));
        }

        var hasName = path.Length > 0 && !path.Equals(":memory:", StringComparison.OrdinalIgnoreCase);
        var isInMemory = parameters.Intersect(["mode=memory", "vfs=memdb"], StringComparer.OrdinalIgnoreCase).Any();
        return hasName && !isInMemory ? source : null;
    }

    private static string RemoveAuthority(string path) =>
        path.StartsWith("//", StringComparison.Ordinal) ? string.Concat(path[2..].SkipWhile(c => c != '/')) : path;
}
