using System.Text.RegularExpressions;
using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>Refuses a comment that may begin a rollback, but is no down marker, so the rollback would run.</summary>
internal sealed partial class RollbackComments(SqlMigration file, ScriptLayout layout)
{
    private const RegexOptions Options =
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    private const string Word = @"(downs?|downgrade|undo|roll[ -]?back|revert)";

    /// <summary>The words that may accompany a heading's keyword without making it a sentence.</summary>
    private const string Filler =
        @"(migrations?|migrate|goose|dbmate|script|section|sql|statements?|steps?|changes|begin|start|name)";

    private const int MaxHeadingLength = 300;
    private const int MaxNoteLines = 20;

    public void ThrowIfAny()
    {
        if (Find() is not { } comment || !layout.HasStatementBetween(comment.End, file.Sql.Length))
            return;

        file.Refuse(
            SqlCheck.Rollback,
            file.LineAt(comment.Position),
            "this comment may begin a rollback, but the statements after it would run. If it does, replace it with " +
            "'-- migrate:down'");
    }

    private SqlComment? Find()
    {
        SqlComment? heading = null;
        SqlComment? firstUp = null;
        SqlComment? repeatedUp = null;
        var hasUpPart = false;
        for (var index = 0; index < layout.Comments.Count; index++)
        {
            var comment = layout.Comments[index];
            if (comment is { IsMarker: true, IsDown: true })
            {
                // The section ends here, so nothing before this marker was meant to end it.
                heading = firstUp = repeatedUp = null;
            }
            else if (comment.IsMarker)
            {
                if (heading is not null && layout.HasStatementBetween(heading.End, comment.Position))
                    return heading;
                if (firstUp is not null && layout.HasStatementBetween(firstUp.End, comment.Position))
                    repeatedUp ??= comment;
                heading = null;
                firstUp ??= comment;
                hasUpPart = true;
            }
            else if (heading is null && CanBeHeading(comment))
            {
                hasUpPart |= UpHeading().IsMatch(comment.Text);
                heading = IsRollbackHeading(index, hasUpPart) ? comment : null;
            }
        }

        return heading ?? (repeatedUp is not null && MayBeMistyped(repeatedUp) ? repeatedUp : null);
    }

    /// <summary>sql-migrate allows several up sections, and a file that removes nothing has no rollback.</summary>
    private bool MayBeMistyped(SqlComment repeatedUp) =>
        !repeatedUp.Text.Contains("+migrate", StringComparison.OrdinalIgnoreCase) ||
        Removal().Matches(file.Sql).Any(word => layout.IsCode(word.Index));

    /// <summary>Play writes <c># --- !Downs</c>, in which the number sign appears to begin a statement.</summary>
    private bool CanBeHeading(SqlComment comment)
    {
        if (comment.IsDown || comment.Text.Length > MaxHeadingLength || Annotations.IsAnnotation(comment))
            return false;

        var before = file.Sql.AsSpan(0, comment.Position).TrimEnd(" \t\uFEFF");
        var beginsLine = before is [] or [.., '\r' or '\n'];
        return before is [.., '#'] || (beginsLine && comment.Place == CommentPlace.BetweenStatements);
    }

    private bool IsRollbackHeading(int index, bool hasUpPart)
    {
        var comment = layout.Comments[index];
        if (ToolMarker().IsMatch(comment.Text))
            return true;

        var followsStatement = layout.HasStatementBetween(0, comment.Position);
        if (BareHeading().IsMatch(comment.Text))
        {
            var mayBeNote = !followsStatement || comment.Text.Contains(':');
            return !(mayBeNote && IntroducesCommentedSql(index));
        }

        // At the top of a file, such a text describes the file.
        var hasKeyword = DescribedHeading().IsMatch(comment.Text) || (hasUpPart && Counterpart().IsMatch(comment.Text));
        return hasKeyword && followsStatement && !IntroducesCommentedSql(index);
    }

    /// <summary>Whether the rollback is a note: SQL in this comment, or in those that directly follow it.</summary>
    private bool IntroducesCommentedSql(int index)
    {
        var start = layout.Comments[index].Position;
        return layout.Comments.Skip(index).Take(MaxNoteLines)
            .TakeWhile(comment => !layout.HasStatementBetween(start, comment.Position))
            .Any(comment => CommentedSql().IsMatch(comment.Text));
    }

    /// <summary>The markers of tern, MyBatis and Play, and a down marker whose tool is mistyped.</summary>
    [GeneratedRegex(@"\A\W*(create above\W+drop below|(?<=@)undo|(?<=!)downs|((?<=\+)\w+\s+|\w+:)down)\W*\z", Options)]
    private static partial Regex ToolMarker();

    [GeneratedRegex($@"\A[\W\d_]*({Filler}[\W\d_]+)*{Word}([\W_]+({Word}|{Filler}))*[\W_]*\z", Options)]
    private static partial Regex BareHeading();

    [GeneratedRegex(@"\A\W*(down migration\b|(down|rollback)( script| migration| section)?(\s*[:(]|\s+-))", Options)]
    private static partial Regex DescribedHeading();

    [GeneratedRegex($@"\A[\W_]*({Filler}[\W_]+)*(ups?|upgrade)([\W_]+{Filler})*(\s*[:(].*|[\W_]*)\z", Options)]
    private static partial Regex UpHeading();

    /// <summary>After an up heading or marker, less suffices, such as "Down for the orders" or "gose Down".</summary>
    [GeneratedRegex(@"\A\W*(down\s|\w+\W+down\W*\z)", Options)]
    private static partial Regex Counterpart();

    [GeneratedRegex(@";\s*(\*/)?\z|\b(DROP|ALTER|DELETE|UPDATE|REVOKE) [A-Z]{2}")]
    private static partial Regex CommentedSql();

    [GeneratedRegex(@"\b(DROP|DELETE|TRUNCATE|UPDATE|RENAME|REVOKE)\b", Options)]
    private static partial Regex Removal();
}
