using System.Collections;
using Microsoft.Extensions.Primitives;

namespace AspireElection.Migrations;

/// <summary>
/// The statements that a SQL file sends. It stores only their positions, in a few bytes each, and reads one statement
/// at a time. A file may have millions of statements, or one that leaves no memory for a second copy.
/// </summary>
internal sealed class StatementIndex(SqlText text) : IReadOnlyCollection<SqlStatement>
{
    private const int FollowsCommit = 1;
    private const int HasRows = 2;

    private readonly List<byte> _numbers = [];
    private int _end;
    private int _line;

    public int Count { get; private set; }

    /// <param name="statement">The next statement, as a segment of the whole text.</param>
    /// <param name="followsCommit">The value of <see cref="SqlStatement.FollowsCommit"/>.</param>
    public void Add(SqlStatement statement, bool followsCommit)
    {
        Write((followsCommit ? FollowsCommit : 0) | (statement.Rows.HasValue ? HasRows : 0));
        Write(statement.Line - _line);
        Write(statement.Segment);
        if (statement.Rows.HasValue)
            Write(statement.Rows);
        _line = statement.Line;
        Count++;
    }

    /// <summary>Verifies the file, which takes long enough for the server to end an open transaction.</summary>
    public TextReader OpenText() => Count == 0 ? TextReader.Null : text.Open();

    /// <param name="reader">An unused result of <see cref="OpenText"/>.</param>
    public IEnumerable<SqlStatement> ReadFrom(TextReader reader)
    {
        var position = 0;
        var line = 0;
        while (position < _numbers.Count)
        {
            var flags = ReadNumber(ref position);
            line += ReadNumber(ref position);
            yield return new SqlStatement(ReadSegment(reader, ref position), line)
            {
                Rows = (flags & HasRows) != 0 ? ReadSegment(reader, ref position) : null,
                FollowsCommit = (flags & FollowsCommit) != 0,
            };
        }
    }

    public IEnumerator<SqlStatement> GetEnumerator()
    {
        using var reader = OpenText();
        foreach (var statement in ReadFrom(reader))
            yield return statement;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void Write(StringSegment segment)
    {
        Write(segment.Offset - _end);
        Write(segment.Length);
        _end = segment.Offset + segment.Length;
    }

    /// <summary>Each byte has seven bits of the number. Its highest bit shows that another byte follows.</summary>
    private void Write(int number)
    {
        for (; number > 0x7F; number >>= 7)
            _numbers.Add((byte)(number | 0x80));
        _numbers.Add((byte)number);
    }

    private int ReadNumber(ref int position)
    {
        var next = _numbers[position++];
        return next > 0x7F ? (next & 0x7F) | (ReadNumber(ref position) << 7) : next;
    }

    private string ReadSegment(TextReader reader, ref int position)
    {
        var skipped = ReadNumber(ref position);
        _ = SqlText.ReadExactly(reader, skipped);
        return SqlText.ReadExactly(reader, ReadNumber(ref position));
    }
}
