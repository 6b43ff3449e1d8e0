using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Refuses a comment that is addressed to a migration tool, but is mistyped or misplaced.</summary>
internal static partial class Annotations
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    public static bool IsAnnotation(SqlComment comment) => Annotation().IsMatch(comment.Text);

    public static void ThrowIfUnknown(SqlMigration file, IReadOnlyList<SqlComment> comments)
    {
        var hasSections = comments.Any(comment => comment.IsMarker);
        foreach (var comment in comments.Where(comment => !comment.IsMarker && comment.Place != CommentPlace.Nested))
        {
            var isAnnotation = IsAnnotation(comment) || (hasSections && OneWord().IsMatch(comment.Text));
            if (isAnnotation && !Known().IsMatch(comment.Text))
            {
                file.Refuse(
                    SqlCheck.Annotation,
                    file.LineAt(comment.Position),
                    "this annotation is unknown or misplaced, so it would be ignored. Correct it. A section begins " +
                    "with a separate line such as '-- +goose Down', '-- +migrate Down' or '-- migrate:down'");
                return;
            }
        }
    }

    [GeneratedRegex(@"\A--+\s*(\+(goose|migrate)|migrate:\S|aspire-election:)", Options)]
    private static partial Regex Annotation();

    /// <summary>"migrate: dwon" is a mistyped marker, but "migrate: old rows" is a sentence.</summary>
    [GeneratedRegex(@"\A--+\s*migrate:\s+\w+\s*\z", Options)]
    private static partial Regex OneWord();

    [GeneratedRegex(
        @"\A--+\s*(\+(goose|migrate)\s+(Statement(Begin|End)|NO\s+TRANSACTION|ENVSUB\s+(ON|OFF))" +
        @"|aspire-election:\s*(allow|no-transaction|not-renamed))\b",
        Options)]
    private static partial Regex Known();
}
