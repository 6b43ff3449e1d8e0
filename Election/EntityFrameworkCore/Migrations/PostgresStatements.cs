using System.Text.RegularExpressions;

namespace AspireElection.Migrations;

/// <summary>Finds how the statements of a migration's SQL begin.</summary>
internal static partial class PostgresStatements
{
    /// <summary>Returns the statements, without comments, strings and dollar-quoted bodies.</summary>
    public static string[] Outline(string sql) =>
        CommentOrQuotation().Replace(sql, match => match.Value is ['"', ..] ? match.Value : " ")
            .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether the SQL changes nothing but settings.</summary>
    public static bool HasOnlySettings(string sql) => Array.TrueForAll(Outline(sql), Setting().IsMatch);

    [GeneratedRegex(
        """--[^\r\n]*|/\*(?>/\*(?<depth>)|\*/(?<-depth>)|(?!\*/).)*\*/|"[^"]*"|\b[Ee]'(?>\\.|''|[^'])*'|'[^']*'|""" +
        """(?<![\w$])(?<tag>\$(?!\d)\w*\$).*?\k<tag>""",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex CommentOrQuotation();

    [GeneratedRegex(@"\A(RE)?SET\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Setting();
}
