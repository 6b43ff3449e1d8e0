using System.Text.RegularExpressions;

namespace AspireElection.Migrations;

/// <summary>Reads the lines <c>-- aspire-election:allow CHECK</c>, which override checks of a migration.</summary>
internal static partial class AllowMarker
{
    /// <summary>Returns the line that overrides a check.</summary>
    public static string For(string check) => $"-- aspire-election:allow {check}";

    /// <summary>Returns the names that the markers list, in lower case. A marker without a name yields "".</summary>
    public static IEnumerable<AllowedCheck> Read(string sql)
    {
        if (!MayOccurIn(sql))
            yield break;

        var text = sql.ReplaceLineEndings("\n");
        var line = 1;
        var counted = 0;
        foreach (Match marker in Line().Matches(text))
        {
            line += text.AsSpan(counted..marker.Index).Count('\n');
            counted = marker.Index;
            foreach (var name in marker.Groups["checks"].Value.Split(',', StringSplitOptions.TrimEntries))
                yield return new AllowedCheck(name.ToLowerInvariant(), line);
        }
    }

    /// <summary>Removes the markers from a text whose lines end with a line feed.</summary>
    public static string Remove(string text) => MayOccurIn(text) ? Line().Replace(text, "") : text;

    /// <summary>Every start hashes every file, and this search is much cheaper than the pattern.</summary>
    private static bool MayOccurIn(string sql) => sql.Contains("aspire-election:", StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex(
        @"(?<=^\uFEFF?)[ \t]*--[ \t]*aspire-election:[ \t]*allow(?<checks>[ \t][^\n]*)?(\n|\z)",
        RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Line();
}
