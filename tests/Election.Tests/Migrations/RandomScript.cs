using System.Text;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>A valid SQL file, and the typing mistakes that can be made in it.</summary>
internal sealed class RandomScript
{
    private static readonly string[] s_headers = ["", "-- The orders.\n", "-- migrate:up\n", $"{SqlScript.Marker}\n"];
    private static readonly string[] s_encodings = ["SET client_encoding = 'UTF8'", "SET NAMES 'UTF8'"];
    private static readonly string[] s_begins = ["BEGIN", "begin transaction", "START TRANSACTION READ WRITE"];
    private static readonly string[] s_commits = ["COMMIT", "END", "commit work"];
    private static readonly string[] s_wrongSemicolons = ["", ":", ",", ".", "\uFF1B", "\nGO", "\n/"];
    private static readonly string[] s_hashComments = ["# orders", "# begin", "# end of part 1", "# commit", "# it's"];

    /// <summary>The @ becomes a number that is unique in the file.</summary>
    private static readonly string[] s_changes =
    [
        "CREATE TABLE t@ (\nid int,\nnote text\n)",
        "INSERT INTO t@ VALUES (1, 'a;b')",
        "UPDATE t@\nSET note = E'it\\'s'",
        "DELETE FROM t@",
        "TRUNCATE t@",
        "CALL archive@()",
        "DO $$ BEGIN\nDELETE FROM t@;\nEND $$",
        "CREATE FUNCTION f@(int) RETURNS int BEGIN ATOMIC\nSELECT $1;\nEND",
    ];

    private static readonly string[] s_rows = ["@\ttea", "-@\ttea", "\\N\ttea @"];

    private readonly Random _random;
    private readonly string _lineBreak;
    private readonly string _header;
    private readonly StringBuilder _body = new();
    private readonly List<int> _semicolons = [];

    public RandomScript(Random random)
    {
        _random = random;
        _lineBreak = Pick(["\n", "\r\n"]);
        _header = Pick(s_headers);
        if (random.Next(3) == 0)
            AddStatement(Pick(s_encodings));

        var sections = random.Next(1, 4);
        var sectionWithCopy = random.Next(6);
        for (var section = 0; section < sections; section++)
            AddSection(hasCopy: section == sectionWithCopy);
    }

    public string Text => Complete(_body.ToString());

    /// <summary>The statements that change data, and the rows of a <c>COPY</c>.</summary>
    public List<string> Changes { get; } = [];

    /// <summary>
    /// Returns the file with one mistake. The header stays, because a statement that is joined to a line comment is a
    /// valid comment.
    /// </summary>
    public string Mistype()
    {
        var body = _body.ToString();
        var semicolon = Pick([.. _semicolons]);
        var lineEnd = Pick([.. Enumerable.Range(0, body.Length).Where(index => body[index] == '\n')]);
        return Complete(_random.Next(3) switch
        {
            0 => body.Remove(semicolon, 1).Insert(semicolon, Pick(s_wrongSemicolons)),
            1 => body.Remove(lineEnd, 1).Insert(lineEnd, " "),
            _ => body.Insert(semicolon + 1, Pick([" ", "\n"]) + Pick(s_hashComments)),
        });
    }

    private void AddSection(bool hasCopy)
    {
        var isTransaction = _random.Next(2) == 0;
        if (isTransaction)
            AddStatement(Pick(s_begins));
        if (hasCopy)
            AddCopy();
        for (var count = _random.Next(1, 4); count > 0; count--)
            AddStatement(NewChange(Pick(s_changes)));
        if (isTransaction)
            AddStatement(Pick(s_commits));
    }

    private void AddCopy()
    {
        AddStatement(NewChange("COPY t@ FROM stdin"));
        for (var count = _random.Next(3); count > 0; count--)
            _body.Append(NewChange(Pick(s_rows))).Append('\n');
        _body.Append("\\.\n");
    }

    private void AddStatement(string statement)
    {
        _body.Append(statement);
        _semicolons.Add(_body.Length);
        _body.Append(";\n");
    }

    private string NewChange(string template)
    {
        var change = template.Replace("@", $"{100 + Changes.Count}", StringComparison.Ordinal);
        Changes.Add(change);
        return change;
    }

    private string Complete(string body) => (_header + body).ReplaceLineEndings(_lineBreak);

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];
}
