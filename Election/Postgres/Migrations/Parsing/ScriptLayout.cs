namespace AspireElection.Jobs;

/// <summary>
/// Where a SQL file has its comments and statements. Down sections and transaction control are not statements here.
/// </summary>
internal sealed class ScriptLayout
{
    private readonly List<SqlComment> _comments = [];
    private readonly List<Range> _commentRanges = [];
    private readonly List<Range> _statementRanges = [];

    public IReadOnlyList<SqlComment> Comments => _comments;

    public bool HasStatements => _statementRanges.Count > 0;

    public void AddComment(SqlComment comment)
    {
        _comments.Add(comment);
        _commentRanges.Add(comment.Position..comment.End);
    }

    /// <param name="range">The statement, including the data of a <c>COPY</c>.</param>
    public void AddStatement(Range range) => _statementRanges.Add(range);

    /// <summary>Whether the character is part of a statement, and not of a comment.</summary>
    public bool IsCode(int position) =>
        Overlaps(_statementRanges, position, position + 1) && !Overlaps(_commentRanges, position, position + 1);

    public bool HasStatementBetween(int start, int end) => Overlaps(_statementRanges, start, end);

    /// <summary>The splitter adds the ranges in order, which allows a binary search.</summary>
    private static bool Overlaps(List<Range> ranges, int start, int end)
    {
        var low = 0;
        var high = ranges.Count;
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (ranges[middle].End.Value <= start)
                low = middle + 1;
            else
                high = middle;
        }

        return low < ranges.Count && ranges[low].Start.Value < end;
    }
}
