using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests that a typing mistake in a SQL file loses no statement, and that harmless forms work.</summary>
public sealed class MistypedScriptTests
{
    private const string Delete = "DELETE FROM t";

    [Theory]
    [InlineData($"BEGIN\n{Delete};\nCOMMIT;", 1, "BEGIN")]
    [InlineData($"begin:\n{Delete};\ncommit;", 1, "BEGIN")]
    [InlineData($"BEGIN TRANSACTION\r\n{Delete}\r\nCOMMIT TRANSACTION\r\n", 1, "BEGIN")]
    [InlineData("START TRANSACTION\nDO $$ BEGIN END $$;", 1, "START")]
    [InlineData("BEGIN;\nSELECT 1;\nCOMMIT\n\nTRUNCATE t;", 3, "COMMIT")]
    [InlineData("BEGIN;\nEND\nSET search_path = sales;", 2, "END")]
    [InlineData($"SELECT 1;\n# begin the cleanup\n{Delete};", 2, "BEGIN")]
    [InlineData($"SET client_encoding = 'UTF8'\n{Delete};", 1, "SET")]
    [InlineData($"{SqlScript.Marker}\nSET NAMES 'UTF8'\nVACUUM;", 2, "SET")]
    public void A_statement_that_is_not_sent_is_rejected_if_it_includes_the_next_one(
        string sql, int line, string keyword) =>
        Assert.Equal(
            $"1.sql: line {line}: the {keyword} statement includes other text. " +
            "Add the missing semicolon, or remove that text. No file was applied.",
            ErrorOf(sql));

    [Theory]
    [InlineData($"BEGIN TRAN;\n{Delete};\nCOMMIT TRAN;")]
    [InlineData($"BEGIN TRANSACTION\ngo;\n{Delete};\nCOMMIT\nGO\n")]
    [InlineData($"BEGIN IMMEDIATE;\n{Delete};\nEND WORK")]
    [InlineData($"BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE, NOT DEFERRABLE;\n{Delete};\nCOMMIT AND NO CHAIN;")]
    [InlineData($"BEGIN -- the cleanup\n;\n{Delete};\nCOMMIT /* all /* of */ it */\n-- the end\n")]
    [InlineData($"SET client_encoding = 'UTF8';\nSET client_encoding TO LATIN1;\nSET NAMES E'UTF8';\n{Delete}")]
    public void A_statement_that_is_not_sent_may_have_modes_GO_and_comments(string sql) =>
        Assert.Equal(Delete, Assert.Single(Parse(sql).Statements).Text);

    [Theory]
    [InlineData("BEGIN\nANALYZE", "skipped-word")]
    [InlineData("BEGIN TRANSACTION cleanup", "skipped-word")]
    [InlineData("COMMIT\nGO\nCHECKPOINT", "skipped-word")]
    [InlineData("EXPLAIN ANALYZE UPDATE t SET note = $1", "parameter")]
    [InlineData("explain (analyze) insert into t values ($1)", "parameter")]
    public void A_skipped_word_or_an_explained_parameter_is_rejected_without_a_marker(string statement, string check)
    {
        var marker = $"-- aspire-election:allow {check}";

        Assert.Matches($"^1.sql: line 2: .*'{marker}'", ErrorOf($"SELECT 1;\n{statement};"));
        Assert.NotEmpty(Parse($"{marker}\nSELECT 1;\n{statement};").Statements);
    }

    [Fact]
    public void Outside_a_transaction_the_server_receives_a_BEGIN_that_lacks_its_semicolon() =>
        Assert.Equal($"BEGIN\n{Delete}", Assert.Single(Parse($"{SqlScript.Marker}\nBEGIN\n{Delete};").Statements).Text);

    [Theory]
    [InlineData($" {Delete};")]
    [InlineData($"; /* rows */ {Delete};")]
    [InlineData("1")]
    [InlineData(" -1")]
    [InlineData("\"tea\"")]
    [InlineData("{}")]
    [InlineData(" \\.")]
    public void A_statement_or_a_row_on_the_line_of_a_COPY_is_rejected(string restOfLine) =>
        Assert.Equal(
            "1.sql: line 3: put what follows the COPY statement after its data. No file was applied.",
            ErrorOf($"SELECT 1;\nCOPY t\nFROM stdin;{restOfLine}\n2\n\\.\n"));

    [Theory]
    [InlineData(" \t\r")]
    [InlineData(";")]
    [InlineData(",")]
    [InlineData(" -- two rows; then the rest")]
    [InlineData(" /* two rows */ /* of t */ -- only")]
    [InlineData(" # two rows")]
    [InlineData(" // two rows")]
    public void A_comment_or_punctuation_on_the_line_of_a_COPY_is_ignored(string restOfLine) =>
        Assert.Equal(
            "1\n2\n", Assert.Single(Parse($"COPY t FROM stdin;{restOfLine}\n1\n2\n\\.\n").Statements).Rows.Value);

    [Theory]
    [InlineData("UPDATE t SET note = $1")]
    [InlineData("INSERT INTO t VALUES (1, $2)")]
    [InlineData("CALL archive($1)")]
    [InlineData("CREATE TABLE t AS SELECT $1 AS function")]
    [InlineData("UPDATE t SET procedure = $1 WHERE function = 'audit'")]
    public void A_parameter_without_a_value_is_rejected(string statement) =>
        Assert.Equal(
            "1.sql: line 2: a file has no parameters, such as $1. Write the value. No file was applied.",
            ErrorOf($"PREPARE p AS SELECT $1;\n{statement};"));

    [Theory]
    [InlineData("UPDATE t SET note = '$1', \"$2\" = price$3 /* $4 */ -- $5")]
    [InlineData("DO $$ BEGIN EXECUTE 'SELECT $1' USING 1; END $$")]
    [InlineData("CREATE OR REPLACE FUNCTION f(int) RETURNS int RETURN $1 + 1")]
    [InlineData("CREATE PROCEDURE p(int) BEGIN ATOMIC INSERT INTO t VALUES ($1); END")]
    [InlineData("PREPARE p (int) AS UPDATE t SET cents = $1")]
    public void A_parameter_that_is_declared_or_quoted_is_sent(string statement) =>
        Assert.Equal([$"{statement}\n", Delete], Parse($"{statement}\n;{Delete}").Statements.Select(sent => sent.Text));

    [Fact]
    public void A_file_with_one_mistake_is_rejected_or_sends_each_statement_that_changes_data()
    {
        for (var seed = 0; seed < 5000; seed++)
        {
            var file = new RandomScript(new Random(seed));
            Assert.Empty(UnsentChanges(file, Parse(file.Text)));

            var mistyped = file.Mistype();
            var script = TryParse(mistyped);
            var lost = script is null ? [] : UnsentChanges(file, script);

            Assert.True(lost.Count == 0, $"Seed {seed} loses '{lost.FirstOrDefault()}' of this file:\n{mistyped}");
        }
    }

    /// <summary>The server reports the syntax errors in the text that it receives.</summary>
    private static List<string> UnsentChanges(RandomScript file, SqlScript script)
    {
        var sent = WithoutSeparators(string.Concat(script.Statements.Select(each => each.Text + each.Rows.Value)));
        return file.Changes.FindAll(change => !sent.Contains(WithoutSeparators(change), StringComparison.Ordinal));
    }

    private static string WithoutSeparators(string text) =>
        string.Concat(text.Where(c => c != ';' && !char.IsWhiteSpace(c)));

    private static SqlScript Parse(string sql) => SqlScript.Parse(new SqlMigration("1.sql", sql));

    private static SqlScript? TryParse(string sql)
    {
        try
        {
            return Parse(sql);
        }
        catch (InvalidOperationException rejected)
        {
            Assert.Matches(@"^1\.sql: line [0-9]+: ", rejected.Message);
            return null;
        }
    }

    private static string ErrorOf(string sql) => Assert.Throws<InvalidOperationException>(() => Parse(sql)).Message;
}
