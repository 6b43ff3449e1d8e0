using AspireElection.Jobs;

namespace AspireElection.Migrations;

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
        foreach (var file in pending.Where(script => script.MayHaveEffect).Select(script => script.Migration))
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

    /// <summary>A rollback file is never executed, so a migration that reverts another one may equal it.</summary>
    private static Dictionary<string, string> FirstNamesByChecksum(
        Dictionary<string, string> applied, IReadOnlyList<SqlMigration> all)
    {
        List<string> names = [.. applied.Keys.Where(name => !NonTransactionalScript.IsProgressRow(name))];
        var rollbacks = new RollbackFiles(names.Concat(all.Select(file => file.File)));
        Dictionary<string, string> firstNames = [];
        foreach (var name in names.Where(name => !rollbacks.Contains(name)))
            firstNames.TryAdd(applied[name], name);
        foreach (var file in all.Where(file => !applied.ContainsKey(file.File) && !rollbacks.Contains(file.File)))
            firstNames.TryAdd(file.Checksum, file.File);
        return firstNames;
    }
}
