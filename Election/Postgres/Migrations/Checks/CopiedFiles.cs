namespace AspireElection.Jobs;

/// <summary>Refuses a pending file that equals an applied or an earlier one, because its SQL would run twice.</summary>
internal static class CopiedFiles
{
    /// <param name="pending">The step's pending files.</param>
    /// <param name="applied">The checksum of each applied file, keyed by file name.</param>
    /// <param name="all">The files of all steps, in order.</param>
    public static void ThrowIfAny(
        IReadOnlyList<SqlScript> pending, Dictionary<string, string> applied, IReadOnlyList<SqlMigration> all)
    {
        if (pending.Count == 0)
            return;

        var originals = FirstNamesByChecksum(applied, all);
        foreach (var file in pending.Where(MayHaveEffect).Select(script => script.Migration))
        {
            var original = originals.GetValueOrDefault(file.Checksum, file.File);
            if (original == file.File || file.HasNotRenamedMarker || file.Allows(SqlCheck.Copy))
                continue;

            var problem = all.Any(other => other.File == original)
                ? $"it equals {original}, so its statements would run twice. Delete the one that was not applied"
                : $"it was already applied as {original}. Restore that name, unless that is another service's file";
            throw file.Refusal(SqlCheck.Copy, line: null, problem);
        }
    }

    /// <summary>A file that only holds a version's place often has a statement such as <c>SELECT 1</c>.</summary>
    private static bool MayHaveEffect(SqlScript script) => script.Statements.Any(statement =>
        statement.Keywords != "SELECT " || statement.Text.Contains('(', StringComparison.Ordinal));

    /// <summary>A rollback file is never executed, so a migration that reverts another one may equal it.</summary>
    private static Dictionary<string, string> FirstNamesByChecksum(
        Dictionary<string, string> applied, IReadOnlyList<SqlMigration> all)
    {
        var files = applied.Where(row => !NonTransactionalScript.IsProgressRow(row.Key))
            .Select(row => (Name: row.Key, Checksum: row.Value))
            .Concat(all.Where(file => !applied.ContainsKey(file.File)).Select(file => (Name: file.File, file.Checksum)))
            .ToList();
        var rollbacks = new RollbackFiles(files.Select(file => file.Name));
        return files.Where(file => !rollbacks.Contains(file.Name))
            .DistinctBy(file => file.Checksum)
            .ToDictionary(file => file.Checksum, file => file.Name);
    }
}
