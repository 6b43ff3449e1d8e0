using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Lists and reads the SQL files of a folder.</summary>
internal sealed class SqlFolder(string fullPath)
{
    /// <summary>The depth is limited because a symbolic link may lead back to the folder.</summary>
    private const int MaxDepth = 16;

    public string FullPath => fullPath;

    /// <summary>The relative paths of the SQL files in all subfolders, separated by slashes.</summary>
    public List<string> NestedPaths => field ??= Directory.GetDirectories(fullPath) is [] ? [] : FindNestedPaths();

    /// <summary>Reads the files that are not in a subfolder.</summary>
    public List<SqlMigration> ReadAll()
    {
        List<SqlMigration> files = [];
        foreach (var path in Directory.GetFiles(fullPath))
        {
            var name = Path.GetFileName(path);
            if (SqlMigration.IsSql(name) && !IsHidden(name))
                files.Add(Read(name));
        }

        return files;
    }

    public SqlMigration Read(string relativePath)
    {
        var path = Path.Combine(fullPath, relativePath);
        var settings = path + SqlMigration.SettingsExtension;
        return new(relativePath, () => new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, 0))
        {
            Folder = this,
            FlywaySettings = File.Exists(settings) ? File.ReadAllText(settings) : "",
        };
    }

    /// <summary>Editors, macOS archives and Kubernetes volumes leave copies whose names begin with a dot.</summary>
    private static bool IsHidden(string name) => name.StartsWith('.');

    private List<string> FindNestedPaths() =>
    [
        .. Directory.EnumerateFiles(
                fullPath, "*", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = MaxDepth })
            .Where(SqlMigration.IsSql)
            .Select(file => Path.GetRelativePath(fullPath, file).Replace(Path.DirectorySeparatorChar, '/'))
            .Where(path => path.Contains('/', StringComparison.Ordinal) && !path.Split('/').Any(IsHidden))
            .Order(StringComparer.Ordinal),
    ];
}
