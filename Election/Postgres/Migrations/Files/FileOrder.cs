using System.Text.RegularExpressions;

namespace AspireElection.Jobs;

/// <summary>Orders SQL files by name, with versions compared as lists of numbers, and repeatable files last.</summary>
internal static partial class FileOrder
{
    public static List<SqlMigration> Sort(IEnumerable<SqlMigration> files)
    {
        var versioned = files.Select(file => (File: file, Version: FileVersion.Of(file.File))).ToList();

        // V and v are one series. It sorts under its first file's letter, so that it keeps its place among other names.
        var letter = versioned.Select(file => file.Version).Where(version => version is { HasLetterV: true })
            .OrderBy(version => version!.Numbers, StringComparer.Ordinal)
            .ThenBy(version => version!.Prefix, StringComparer.Ordinal)
            .FirstOrDefault()?.Prefix[^1];

        return
        [
            .. versioned.OrderBy(file => Repeatable().IsMatch(file.File.File))
                .ThenBy(file => KeyOf(file.File.File, file.Version, letter), StringComparer.Ordinal)
                .ThenBy(file => file.File.File, StringComparer.Ordinal)
                .Select(file => file.File),
        ];
    }

    private static string KeyOf(string name, FileVersion? version, char? letter)
    {
        if (version is null)
            return KeyOf(name);

        var prefix = version.HasLetterV ? version.Prefix[..^1] + letter : version.Prefix;
        return KeyOf(prefix) + version.Numbers + KeyOf(version.Rest);
    }

    /// <summary>Flyway's separator <c>__</c> sorts first, so that <c>V1__a</c> precedes <c>V1_a</c>.</summary>
    private static string KeyOf(string text) =>
        Number().Replace(text, number => FileVersion.KeyOf(number.Value)).Replace("__", "\0", StringComparison.Ordinal);

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();

    [GeneratedRegex(@"(\A|[./\\])R__")]
    private static partial Regex Repeatable();
}
