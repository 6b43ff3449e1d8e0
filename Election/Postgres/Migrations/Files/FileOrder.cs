using System.Text;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Orders SQL files by name, with versions compared as lists of numbers, and repeatable files last.</summary>
/// <remarks>Every start runs this, so it avoids patterns and value tuples, which need much compilation.</remarks>
internal static class FileOrder
{
    public static List<SqlMigration> Sort(List<SqlMigration> files)
    {
        var versions = files.ConvertAll(file => FileVersion.Of(file.File));
        var letter = FirstLetterV(versions);
        var entries = new List<Entry>(files.Count);
        for (var i = 0; i < files.Count; i++)
            entries.Add(new(files[i], KeyOf(files[i].File, versions[i], letter)));

        entries.Sort(Compare);
        return entries.ConvertAll(entry => entry.File);
    }

    private static int Compare(Entry first, Entry second)
    {
        var order = string.CompareOrdinal(first.Key, second.Key);
        return order != 0 ? order : string.CompareOrdinal(first.File.File, second.File.File);
    }

    /// <summary>
    /// V and v are one series. It sorts under its first file's letter, so that it keeps its place among other names.
    /// </summary>
    private static char FirstLetterV(List<FileVersion?> versions)
    {
        FileVersion? first = null;
        foreach (var version in versions)
        {
            if (version is { HasLetterV: true } && (first is null || Precedes(version, first)))
                first = version;
        }

        return first is null ? 'V' : first.Prefix[^1];
    }

    private static bool Precedes(FileVersion version, FileVersion other) => version.Numbers == other.Numbers
        ? string.CompareOrdinal(version.Prefix, other.Prefix) < 0
        : string.CompareOrdinal(version.Numbers, other.Numbers) < 0;

    private static string KeyOf(string name, FileVersion? version, char letter)
    {
        var group = IsRepeatable(name) ? "1" : "0";
        if (version is null)
            return group + KeyOf(name);

        var prefix = version.HasLetterV ? version.Prefix[..^1] + letter : version.Prefix;
        return group + KeyOf(prefix) + version.Numbers + KeyOf(version.Rest);
    }

    /// <summary>Flyway's separator <c>__</c> sorts first, so that <c>V1__a</c> precedes <c>V1_a</c>.</summary>
    private static string KeyOf(string text)
    {
        var key = new StringBuilder();
        var position = 0;
        while (position < text.Length)
        {
            var end = FileVersion.EndOfDigits(text, position);
            if (end == position)
                key.Append(text[end++]);
            else
                key.Append(FileVersion.KeyOf(text[position..end]));
            position = end;
        }

        return key.Replace("__", "\0").ToString();
    }

    private static bool IsRepeatable(string name)
    {
        for (var i = 0; i + 2 < name.Length; i++)
        {
            if (name[i] == 'R' && name[i + 1] == '_' && name[i + 2] == '_' && FileVersion.BeginsName(name, i))
                return true;
        }

        return false;
    }

    private sealed record Entry(SqlMigration File, string Key);
}
