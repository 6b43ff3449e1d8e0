using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Refuses a file that would be partly skipped because of a marker that its tool does not accept.</summary>
internal static partial class SectionMarkers
{
    public static void ThrowIfDoubtful(SqlMigration file, IReadOnlyList<SqlComment> comments)
    {
        SqlComment? doubtful = null;
        for (var index = 0; index < comments.Count; index++)
        {
            var comment = comments[index];
            if (comment.IsMarker && !Accepted().IsMatch(file.Sql, comment.Position))
                doubtful ??= comment;

            if (doubtful is null || !comment.IsDown)
                continue;

            var end = index + 1 < comments.Count ? comments[index + 1].Position : file.Sql.Length;
            if (file.Sql.AsSpan(comment.End..end).IsWhiteSpace())
                continue;

            file.Refuse(
                SqlCheck.Section,
                file.LineAt(doubtful.Position),
                "neither goose, dbmate nor sql-migrate accepts this section marker, so it is unclear whether the SQL " +
                $"after line {file.LineAt(comment.Position)} is a rollback. Correct the marker, or reword it if " +
                "it is a comment. As it is, that SQL is skipped");
            return;
        }
    }

    [GeneratedRegex(
        @"\G(?<=\A\uFEFF?|[\r\n])(--[ \t]*\+goose[ \t]+(?i:up|down)[ \t]*(?![^\r\n])" +
        @"|(-- \+migrate[ \t]+(Up|Down)|--[ \t]*migrate:(up|down))(?!\S))",
        RegexOptions.CultureInvariant)]
    private static partial Regex Accepted();
}
