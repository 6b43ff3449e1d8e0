namespace AspireElection.Jobs;

/// <summary>Lists and reads the SQL files of a folder.</summary>
internal sealed class SqlFolder(string fullPath)
{
    /// <summary>The depth is limited because a symbolic link may lead back to the folder.</summary>
    private static readonly EnumerationOptions Recursive =
        new() { RecurseSubdirectories = true, MaxRecursionDepth = 16 };

    public string FullPath => fullPath;

    /// <summary>The relative paths of the SQL files in all subfolders, separated by slashes.</summary>
    public List<string> NestedPaths => field ??=
    [
        .. SqlPaths(Directory.EnumerateFiles(fullPath, "*", Recursive))
            .Where(path => path.Contains('/', StringComparison.Ordinal))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Reads the files that are not in a subfolder.</summary>
    public IEnumerable<SqlMigration> ReadAll() => SqlPaths(Directory.EnumerateFiles(fullPath)).Select(Read);

    public SqlMigration Read(string relativePath)
    {
        var path = Path.Combine(fullPath, relativePath);
        var settings = path + SqlMigration.SettingsExtension;
        return SqlMigration.Decode(relativePath, File.ReadAllBytes(path)) with
        {
            Folder = this,
            FlywaySettings = File.Exists(settings) ? File.ReadAllText(settings) : "",
        };
    }

    /// <summary>Editors, macOS archives and Kubernetes volumes leave copies whose names begin with a dot.</summary>
    private IEnumerable<string> SqlPaths(IEnumerable<string> files) =>
        files.Where(SqlMigration.IsSql)
            .Select(file => Path.GetRelativePath(fullPath, file).Replace(Path.DirectorySeparatorChar, '/'))
            .Where(path => !path.Split('/').Any(part => part.StartsWith('.')));
}
