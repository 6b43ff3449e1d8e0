using System.Text;
using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests how SQL files are found, decoded and split. No server is needed.</summary>
public sealed class SqlScriptTests
{
    [Theory]
    [InlineData("", 0)]
    [InlineData("\uFEFF-- nothing; yet\r\n/* a /* nested; */ comment */ ;", 0)]
    [InlineData("START TRANSACTION;\r\nSELECT 1;\r\nCOMMIT;\r\nbegin; select 2; end", 2)]
    [InlineData(@"SELECT 'a;''b', E'c\';', ""d;""; SELECT '\'; SELECT 3", 3)]
    [InlineData("DO $EF$ BEGIN PERFORM $$;$$; COMMIT; END $EF$; SELECT a$b$ FROM t; PREPARE p AS SELECT $1", 3)]
    [InlineData(
        "CREATE FUNCTION f(t r) RETURNS int BEGIN ATOMIC SELECT t.end AS case; SELECT CASE WHEN true THEN 1 END; " +
        "END; SELECT 2",
        2)]
    [InlineData("CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1 AS \"coalesce\"; END; SELECT 2", 2)]
    [InlineData("CREATE RULE r AS ON INSERT TO t DO (SELECT 1; SELECT 2)", 1)]
    [InlineData(
        "\\restrict abc\nSET client_encoding = 'LATIN1';\nCOPY t (a) FROM stdin;\nit's; " +
        "here\n\\.\nSELECT 1;\n\\unrestrict abc",
        2)]
    [InlineData("SAVEPOINT s; ROLLBACK TO s; REFRESH MATERIALIZED VIEW CONCURRENTLY v", 3)]
    public void A_SQL_script_is_split_into_statements_by_the_rules_of_PostgreSQL(string sql, int statements) =>
        Assert.Equal(statements, SqlScript.Parse(new SqlMigration("1.sql", sql)).Statements.Count);

    [Theory]
    [InlineData("SELECT 1;\nROLLBACK;", "1.sql: line 2: a file is committed as a whole")]
    [InlineData("\\connect other\nSELECT 1", "1.sql: line 1: psql commands are not supported")]
    [InlineData("create unique index concurrently i on t (a)", SqlScript.Marker)]
    [InlineData("SELECT 1;\n" + SqlScript.Marker + "\nVACUUM", SqlScript.Marker)]
    [InlineData("SELECT 1;\n\nSELECT 'open", "1.sql: line 3: the quotation is not closed")]
    [InlineData("COPY t FROM stdin;\n1\n", "COPY data")]
    [InlineData("S\0E\0L\0", "1.sql: it is not valid UTF-8")]
    public void A_SQL_script_that_cannot_be_applied_as_written_is_rejected_with_its_file_name_and_the_reason(
        string sql, string reason) =>
        Assert.Contains(
            reason,
            Assert.Throws<InvalidOperationException>(() => SqlScript.Parse(new SqlMigration("1.sql", sql))).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("\uFEFF-- +goose NO TRANSACTION\r\n-- +goose Up\r\nSELECT 1;", false)]
    [InlineData("-- +goose Up\n--+goose no transaction\nSELECT 1;", false)]
    [InlineData("-- +goose Up\nSELECT 1;\n-- +goose Down\n-- +goose NO TRANSACTION\nSELECT 2;", false)]
    [InlineData("-- +goose Up\nSELECT '\n-- +goose NO TRANSACTION\n';", true)]
    [InlineData("-- +goose Up\n/*\n-- +goose NO TRANSACTION\n*/ SELECT 1;", true)]
    public void A_comment_line_with_NO_TRANSACTION_of_goose_takes_a_file_out_of_its_transaction(
        string sql, bool isTransactional) =>
        Assert.Equal(isTransactional, SqlScript.Parse(new SqlMigration("1.sql", sql)).IsTransactional);

    [Fact]
    public void SQL_migration_files_are_ordered_by_number_and_hidden_files_and_subfolders_are_ignored()
    {
        using var folder = new LockFolder();
        string[] expected = ["V1__a.sql", "V1.1__b.sql", "V2__c.SQL", "V10__d.sql"];
        Directory.CreateDirectory(Path.Combine(folder.Path, "rollback"));
        foreach (var file in expected.Concat(["._V1__a.sql", "notes.txt", "rollback/V1__a.sql"]))
            File.WriteAllText(Path.Combine(folder.Path, file), "");

        Assert.Equal(expected, SqlMigration.InFolder(folder.Path).Select(migration => migration.File));
    }

    [Fact]
    public void A_migrations_folder_with_SQL_files_only_in_subfolders_is_rejected()
    {
        using var folder = new LockFolder();
        File.WriteAllText(
            Path.Combine(Directory.CreateDirectory(Path.Combine(folder.Path, "2026")).FullName, "1_a.sql"), "");

        Assert.Contains(
            "1_a.sql",
            Assert.Throws<InvalidOperationException>(() => SqlMigration.InFolder(folder.Path)).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    [InlineData("latin1", false)]
    public void A_SQL_file_is_decoded_by_its_byte_order_mark_and_rejected_if_its_encoding_is_invalid(
        string encoding, bool isValid)
    {
        using var folder = new LockFolder();
        File.WriteAllText(Path.Combine(folder.Path, "1.sql"), "SELECT 'Köln'", Encoding.GetEncoding(encoding));

        var file = Assert.Single(SqlMigration.InFolder(folder.Path));

        Assert.Equal(
            (isValid, isValid), (file.Sql == "SELECT 'Köln'", Record.Exception(() => SqlScript.Parse(file)) is null));
    }
}
