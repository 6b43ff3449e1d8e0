namespace AspireElection.Migrations;

/// <summary>
/// Where a SQL file has its comments and statements. Down sections and transaction control are not statements here.
/// </summary>
internal sealed class ScriptLayout(string sql)
{
    private readonly List<SqlComment> _comments = [];
    private readonly List<int> _statementStarts = [];
    private readonly List<int> _statementEnds = [];
    private readonly List<int> _commentEnds = [];

    public IReadOnlyList<SqlComment> Comments => _comments;

    public bool HasStatements => _statementEnds.Count > 0;

    public void AddComment(SqlComment comment)
    {
        _comments.Add(comment);
        _commentEnds.Add(comment.End);
    }

    /// <summary>Adds a statement, including the data of a <c>COPY</c>.</summary>
    public void AddStatement(int start, int end)
    {
        // Adjacent statements share one range, because a file may have millions of them.
        if (HasStatements && sql.AsSpan(_statementEnds[^1], start - _statementEnds[^1]).IsWhiteSpace())
        {
            _statementEnds[^1] = end;
            return;
        }

        _statementStarts.Add(start);
        _statementEnds.Add(end);
    }

    /// <summary>Whether the character is part of a statement, and not of a comment.</summary>
    public bool IsCode(int position)
    {
        var comment = FirstAfter(_commentEnds, position);
        var isInComment = comment < _comments.Count && _comments[comment].Position <= position;
        return !isInComment && HasStatementBetween(position, position + 1);
    }

    public bool HasStatementBetween(int start, int end)
    {
        var statement = FirstAfter(_statementEnds, start);
        return statement < _statementStarts.Count && _statementStarts[statement] < end;
    }

    /// <summary>The splitter adds the positions in order, which allows a binary search.</summary>
    private static int FirstAfter(List<int> ends, int position)
    {
        var index = ends.BinarySearch(position);
        return index < 0 ? ~index : index + 1;
    }
}
