using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>
/// Recognizes SQL that may create or depend on session state which no statement resets. The patterns also match inside
/// quoted bodies, because a false match only costs a login.
/// </summary>
internal static partial class LastingState
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
        | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture;

    /// <summary>Whether the statement's file needs a separate session.</summary>
    public static bool IsUsedBy(SqlStatement statement) => Direct().IsMatch(statement.Segment.AsSpan());

    /// <summary>
    /// Whether a file, applied or not, may define a function, trigger or policy that keeps state in the session. Any
    /// later file can use it without showing that in its own text.
    /// </summary>
    public static bool MayBeHiddenBy(SqlMigration file) => file.Text.Excerpts().Any(Indirect().IsMatch);

    [GeneratedRegex(
        """
        \b(
            # This setting cannot be changed once the session has used a temporary table.
            temp_buffers
            # Libraries stay loaded, and keep their connections.
            | LOAD \s* ' | dblink_connect
            # A PL/pgSQL function keeps the types that its variables had when the session first called it.
            | (ALTER|DROP) \s+ (\S+ \s+){0,4} (TYPE|DOMAIN|EXTENSION|RENAME) \b
            # That includes the array type of a table, which is dropped with it.
            | DROP \s+ TABLE \b
        )
        """,
        Options)]
    private static partial Regex Direct();

    [GeneratedRegex(
        """
        # A custom setting, such as app.tenant, is empty after a reset, but undefined in a new session.
        \b SET \s+ ((LOCAL|SESSION) \s+)? [\w"]+ \. [\w".]+ \s* (=|TO\b)
        | \b (set_config|current_setting) \s* \( (?! \s* '\w+')
        # A variable keeps its column's type even if the table is re-created.
        | % \s* TYPE \b
        """,
        Options)]
    private static partial Regex Indirect();
}
