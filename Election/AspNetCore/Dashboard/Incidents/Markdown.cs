using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace AspireElection.Dashboard.Incidents;

/// <summary>
/// Escapes node, election and job names for use in Markdown. The names come from the store and are untrusted.
/// </summary>
internal static partial class Markdown
{
    /// <summary>
    /// Escapes text so that it renders literally on one line and cannot become a heading, link, mention or tag.
    /// Invisible characters, such as line breaks and bidirectional controls, are replaced with spaces.
    /// </summary>
    public static string Escape(string text)
    {
        var line = string.Concat(text.EnumerateRunes().Select(r => IsVisible(r) ? r.ToString() : " "));
        return AutoLinked().IsMatch(line) ? AsCode(line) : Punctuation().Replace(line, @"\$0");
    }

    private static bool IsVisible(Rune rune) => Rune.GetUnicodeCategory(rune)
        is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator
            or UnicodeCategory.ParagraphSeparator);

    /// <summary>
    /// Wraps the text in a code span whose delimiter is longer than any run of backticks in the text. Spaces separate
    /// the delimiter from a leading or trailing backtick.
    /// </summary>
    private static string AsCode(string line)
    {
        var fence = new string('`', 1 + Backticks().Matches(line).Select(m => m.Length).DefaultIfEmpty().Max());
        var padding = line.StartsWith('`') || line.EndsWith('`') ? " " : "";
        return $"{fence}{padding}{line}{padding}{fence}";
    }

    /// <summary>
    /// Matches text that code hosting and chat sites turn into links and mentions after parsing the Markdown. A
    /// backslash does not prevent that, but a code span does.
    /// </summary>
    [GeneratedRegex(@"[@#/!$&~%`]|www\.|\bGH-[0-9]", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex AutoLinked();

    /// <summary>
    /// Matches the punctuation to escape in Markdown. Hyphens, periods and commas are left out because they have no
    /// meaning in the middle of a line, and an escaped name never starts a line.
    /// </summary>
    [GeneratedRegex(@"[\x21-\x2b\x3a-\x40\x5b-\x60\x7b-\x7e]")]
    private static partial Regex Punctuation();

    [GeneratedRegex("`+")]
    private static partial Regex Backticks();
}
