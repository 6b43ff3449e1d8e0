using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>The files that another migration tool has applied, which must not run again.</summary>
internal sealed class ToolHistory
{
    /// <summary>A version with this many digits is a date, which two folders do not share by chance.</summary>
    private static readonly string s_firstDate = FileVersion.KeyOf("10000000");

    private readonly MigrationTool _tool;
    private readonly string _table;
    private readonly HashSet<string> _names = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _nameEndings = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _versions = [];
    private readonly string? _baseline;

    public ToolHistory(MigrationTool tool, string table, IEnumerable<Row> rows)
    {
        _tool = tool;
        _table = table;
        foreach (var row in rows)
        {
            if (row.Name is not null && _names.Add(row.Name))
                _nameEndings.UnionWith(EndingsOf(row.Name));
            if (FileVersion.Of(row.Version ?? "") is not { } version)
                continue;

            _versions.Add(version.Value);
            if (row.IsBaseline && string.CompareOrdinal(version.Value, _baseline) > 0)
                _baseline = version.Value;
        }
    }

    /// <summary>
    /// Throws for the first pending file that the tool has applied. An application that keeps the tool may number its
    /// new files from 1 again, so a version alone does not count if the folder is evidently not the tool's.
    /// </summary>
    /// <param name="pending">The step's pending files.</param>
    /// <param name="files">All files of the step.</param>
    /// <param name="followsOtherStep">Whether an earlier step may run the tool.</param>
    public void ThrowIfListsAny(List<SqlScript> pending, IReadOnlyList<SqlMigration> files, bool followsOtherStep)
    {
        var pendingNames = pending.Select(script => script.Migration.File).ToHashSet();
        var isSeparate = followsOtherStep ||
            files.Any(file => !pendingNames.Contains(file.File) && HasVersion(FileVersion.Of(file.File)));
        var hasAllVersions = _versions.IsSubsetOf(files.Select(file => FileVersion.Of(file.File)?.Value ?? ""));
        foreach (var file in pending.Where(script => script.Statements.Count > 0).Select(script => script.Migration))
        {
            if (FindEvidence(file) is { } evidence && !file.Allows(SqlCheck.OtherHistory))
            {
                throw file.Refusal(
                    SqlCheck.OtherHistory,
                    line: null,
                    $"{_tool.Name} has already applied a file with this {evidence}, according to {_table}. Keep that " +
                    "tool for its files, and remove them from this step. If this file is new, renumber it");
            }
        }

        string? FindEvidence(SqlMigration file)
        {
            if (_nameEndings.Contains(file.File) || EndingsOf(file.File).Any(_names.Contains))
                return "name";

            if (FileVersion.Of(file.File) is not { } version || !HasVersion(version))
                return null;

            var isDistinctive = version.HasLetterV || string.CompareOrdinal(version.Value, s_firstDate) >= 0;
            var isToolsFolder = !isSeparate && (hasAllVersions || isDistinctive);
            return isToolsFolder || _tool.HasFormat(file) ? "version" : null;
        }
    }

    /// <summary>Returns a name with and without each of the folders or resource prefixes that it may have.</summary>
    private static IEnumerable<string> EndingsOf(string name)
    {
        yield return name;
        for (var index = 1; index < name.Length - 1; index++)
        {
            var isWithinVersion = char.IsAsciiDigit(name[index - 1]) && char.IsAsciiDigit(name[index + 1]);
            if (name[index] is '/' or '\\' || (name[index] == '.' && !isWithinVersion))
                yield return name[(index + 1)..];
        }
    }

    private bool HasVersion(FileVersion? version) => version is not null &&
        (_versions.Contains(version.Value) || string.CompareOrdinal(version.Value, _baseline) <= 0);

    /// <summary>An applied file. A baseline also covers all lower versions.</summary>
    public sealed record Row(string? Name, string? Version, bool IsBaseline);
}
