using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>The SQL files below a step's folders, which it does not read, and which must not be forgotten.</summary>
internal sealed class SubfolderFiles
{
    private readonly List<NestedFile> _files = [];

    public SubfolderFiles(IReadOnlyList<SqlMigration> files, ICollection<string> ignoredSubfolders)
    {
        HashSet<SqlFolder> folders = [];
        foreach (var file in files)
        {
            if (file.Folder is { } folder && folders.Add(folder) && folder.NestedPaths.Count > 0)
                Add(folder, files, ignoredSubfolders);
        }
    }

    /// <summary>They are part of the build's version, or a build that only adds one would count as migrated.</summary>
    public IEnumerable<string> Checksums => _files.Select(file => file.Checksum);

    public bool AreAllAmong(IEnumerable<string> checksums) => FindMissing(checksums) is null;

    /// <param name="checksums">The checksums of the applied files, and of the files of all steps.</param>
    public void ThrowIfSkipped(IEnumerable<string> checksums)
    {
        if (FindMissing(checksums) is not { } file)
            return;

        var subfolder = file.Path[..file.Path.LastIndexOf('/')];
        throw new InvalidOperationException(
            $"{file.Path} is in a subfolder of {file.Folder}, so it would be skipped. Move it into that folder, or " +
            "add a step for the subfolder. If it must not run, pass " +
            $"'options => options.IgnoredSubfolders.Add(\"{subfolder}\")' to AddSqlMigrations. No file was applied.");
    }

    private void Add(SqlFolder folder, IReadOnlyList<SqlMigration> files, ICollection<string> ignoredSubfolders)
    {
        var ignored = ignoredSubfolders.Select(path => path.Replace('\\', '/').Trim('/') + '/').ToList();
        var rollbacks = new RollbackFiles(files.Select(file => file.File).Concat(folder.NestedPaths));
        var paths = folder.NestedPaths.Where(path => !IsIgnored(path) && !rollbacks.Contains(path));
        _files.AddRange(paths.Select(path => new NestedFile(folder.FullPath, path, folder.Read(path).Checksum)));

        bool IsIgnored(string path) =>
            ignored.Exists(subfolder => path.StartsWith(subfolder, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Names are not compared, because each step records a file relative to its own folder.</summary>
    private NestedFile? FindMissing(IEnumerable<string> checksums)
    {
        if (_files.Count == 0)
            return null;

        var known = checksums.ToHashSet();
        return _files.Find(file => !known.Contains(file.Checksum));
    }

    private sealed record NestedFile(string Folder, string Path, string Checksum);
}
