using System.Text;
using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests that the text of a SQL file is read when it is needed, and is not kept.</summary>
public sealed class LargeSqlFileTests
{
    [Theory]
    [InlineData("SELECT 2")]
    [InlineData("-- aspire-election:allow late\nSELECT 1")]
    public void A_file_that_has_changed_since_it_was_hashed_is_refused(string changed)
    {
        using var folder = new LockFolder();
        var path = Path.Combine(folder.Path, "1.sql");
        File.WriteAllText(path, "SELECT 1");
        var file = Assert.Single(SqlMigration.InFolder(folder.Path));

        File.WriteAllText(path, changed);

        var error = Assert.Throws<InvalidOperationException>(() => SqlScript.Parse(file));
        Assert.StartsWith("1.sql has changed since", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_whose_marker_has_moved_is_refused_although_it_has_the_same_checksum()
    {
        const string Marker = "-- aspire-election:allow late\n";
        var statement = $"DELETE FROM t WHERE name = '{new string('x', 5_000)}';\n";
        var text = Marker + statement;
        var script = SqlScript.Parse(new SqlMigration("1.sql", () => new MemoryStream(Encoding.UTF8.GetBytes(text))));

        text = statement + Marker;

        var error = Assert.Throws<InvalidOperationException>(() => script.Statements.ToList());
        Assert.StartsWith("1.sql has changed since", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_is_overwritten_while_it_is_applied_yields_no_changed_statement()
    {
        var bytes = Encoding.UTF8.GetBytes($"SELECT 1;\n-- {new string('x', 200_000)}\nDELETE FROM t WHERE id = 1");
        var script = SqlScript.Parse(new SqlMigration("1.sql", () => new MemoryStream(bytes)));
        using var statements = script.Statements.GetEnumerator();
        Assert.True(statements.MoveNext());

        bytes[^1] = (byte)'2';

        var error = Assert.Throws<InvalidOperationException>(() => statements.MoveNext());
        Assert.StartsWith("1.sql has changed since", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("INSERT INTO t VALUES (", "1", ")")]
    [InlineData("COPY t FROM stdin;\n", "\n", "\\.")]
    [InlineData("-- aspire-election:allow late\r\nSELECT '", "x", "'")]
    public void Checking_a_file_does_not_copy_its_text(string start, string filler, string end)
    {
        var bytes = Encoding.UTF8.GetBytes(start + new string(filler[0], 1_000_000) + end);
        var file = new SqlMigration("1.sql", () => new MemoryStream(bytes)).Load();
        var before = GC.GetAllocatedBytesForCurrentThread();

        SqlScript.Parse(file);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, bytes.Length);
    }

    [Fact]
    public void The_statements_of_a_large_file_are_read_again_with_their_lines_and_rows()
    {
        var comment = new string('x', 40_000);
        var bytes = Encoding.Unicode.GetBytes(
            $"\uFEFF-- {comment}\nBEGIN; SELECT 'ö'; COMMIT;\n\nCOPY t FROM stdin;\n1\n\\.\nDELETE FROM t");
        var reads = 0;
        var script = SqlScript.Parse(new SqlMigration("1.sql", () =>
        {
            reads++;
            return new MemoryStream(bytes);
        }));
        reads = 0;

        var statements = script.Statements.Select(each => (each.Text, each.Line, each.Rows.Value, each.FollowsCommit));

        Assert.Equal(
            [("SELECT 'ö'", 2, null, false), ("COPY t FROM stdin", 4, "1\n", true), ("DELETE FROM t", 7, null, false)],
            statements.ToList());
        Assert.Equal(1, reads);
    }

    [Fact]
    public void A_file_above_the_limit_is_refused_without_being_read_again_unless_it_was_applied()
    {
        var reads = 0;
        SqlMigration[] files = [new("1.sql", OpenOversized), new("2.sql", "SELECT 1")];

        var error = Assert.Throws<InvalidOperationException>(() => SqlScript.ParsePending(files, _ => false));

        Assert.StartsWith("1.sql: its size of 268435457 bytes is above", error.Message, StringComparison.Ordinal);
        Assert.Single(SqlScript.ParsePending(files, name => name == "1.sql"));
        Assert.Equal(1, reads);

        Stream OpenOversized()
        {
            reads++;
            return new OversizedStream();
        }
    }

    [Fact]
    public void A_custom_setting_is_found_at_the_end_of_a_buffer()
    {
        var bytes = Encoding.UTF8.GetBytes(new string(' ', (32 * 1024) - 6) + "SET app.tenant = 1");

        Assert.True(LastingState.MayBeHiddenBy(new SqlMigration("1.sql", () => new MemoryStream(bytes))));
    }

    private sealed class OversizedStream : MemoryStream
    {
        public override long Length => SqlScript.MaxSize + 1L;
    }
}
