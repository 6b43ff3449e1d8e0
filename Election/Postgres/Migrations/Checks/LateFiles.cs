using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Refuses a pending file that a new database would apply before a file that this one already has.</summary>
internal static class LateFiles
{
    /// <param name="files">The step's files, in the order in which a new database applies them.</param>
    /// <param name="pending">The step's pending files.</param>
    public static void ThrowIfAny(IReadOnlyList<SqlMigration> files, IReadOnlyList<SqlScript> pending)
    {
        if (pending.Count == 0 || pending.Count == files.Count)
            return;

        var scripts = pending.ToLookup(script => script.Migration.File);
        var rollbacks = new RollbackFiles(files.Select(file => file.File));
        Dictionary<string, (string File, string Version)> newestByPrefix = new(StringComparer.OrdinalIgnoreCase);
        foreach (var file in files.Reverse())
        {
            if (FileVersion.Of(file.File) is not { } version || rollbacks.Contains(file.File))
                continue;

            var hasNewest = newestByPrefix.TryGetValue(version.Prefix, out var newest);
            var isBelow = hasNewest && string.CompareOrdinal(version.FullValue, newest.Version) < 0;
            var script = scripts[file.File].FirstOrDefault();
            if (script is null && !isBelow)
                newestByPrefix[version.Prefix] = (file.File, version.FullValue);
            else if (isBelow && script is { Statements.Count: > 0 } && !file.Allows(SqlCheck.Late))
                throw Refusal(file, newest.File);
        }
    }

    private static InvalidOperationException Refusal(SqlMigration file, string applied) => file.Refusal(
        SqlCheck.Late,
        line: null,
        $"its version is lower than that of {applied}, which was already applied, so this database could differ " +
        "from a new one. If no database has applied the file, give it a higher version. To accept all late files, " +
        "pass 'options => options.AllowLateFiles = true' to AddSqlMigrations");
}
