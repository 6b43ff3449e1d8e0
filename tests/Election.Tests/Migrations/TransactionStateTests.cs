using AspireElection.Jobs;
using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests which SQL files would keep the state of a transaction beyond their own <c>COMMIT</c>.</summary>
public sealed class TransactionStateTests
{
    private const string Delete = "DELETE FROM t";

    private const string Functions = """
        CREATE FUNCTION auth.sign_in(name text) RETURNS text RETURN set_config('app.user', name, true);
        CREATE FUNCTION author() RETURNS text RETURN current_setting('app.user');
        """;

    [Theory]
    [InlineData("set local Search_Path to archive", Delete)]
    [InlineData("SET LOCAL ROLE owner", $"RESET search_path; {Delete}")]
    [InlineData("SET LOCAL TIME ZONE 'UTC'", $"BEGIN; {Delete}; COMMIT")]
    [InlineData("SET CONSTRAINTS ALL DEFERRED", Delete)]
    [InlineData("SET TRANSACTION READ ONLY", Delete)]
    [InlineData("SELECT pg_catalog.set_config('app.user', lower('(false)'), true)", Delete)]
    [InlineData("SELECT set_config(name, value, 't') FROM settings", Delete)]
    [InlineData("DO $$ BEGIN SET LOCAL session_replication_role = replica; END $$", Delete)]
    [InlineData("DO $$ BEGIN PERFORM auth.sign_in('admin'); END $$", Delete)]
    [InlineData("CREATE TEMP TABLE t (id int) ON COMMIT DROP", Delete)]
    [InlineData("CREATE TEMPORARY TABLE IF NOT EXISTS \"t\" (id int) ON COMMIT DELETE ROWS", "INSERT INTO u TABLE t")]
    [InlineData("DECLARE orders CURSOR FOR TABLE t", "FETCH orders")]
    public void State_that_affects_a_statement_after_the_commit_is_refused_unless_the_file_has_a_marker(
        string before, string after)
    {
        var sql = $"BEGIN;\n{before};\nCOMMIT;\n{after}";

        Assert.Matches(
            @"^2\.sql: line 2: .* COMMIT and affect line 4.*allow transaction-state",
            Assert.Throws<InvalidOperationException>(() => Check(sql)).Message);
        Check($"-- aspire-election:allow transaction-state\n{sql}");
        Check($"{SqlScript.Marker}\n{sql}");
    }

    [Theory]
    [InlineData($"SET LOCAL search_path = archive; {Delete}", "")]
    [InlineData("SET LOCAL lock_timeout = '5s'; SET LOCAL maintenance_work_mem = '1GB'", Delete)]
    [InlineData("SELECT set_config('statement_timeout', '0', true)", Delete)]
    [InlineData("SET search_path = archive; SELECT pg_catalog.set_config('search_path', '', false)", Delete)]
    [InlineData("SET LOCAL search_path = archive", $"BEGIN; SET LOCAL search_path = sales; {Delete}; COMMIT")]
    [InlineData("SELECT set_config('app.user', 'a', true)", $"SELECT set_config('app.user', 'b', true); {Delete}")]
    [InlineData("SET LOCAL ROLE owner; RESET ROLE", Delete)]
    [InlineData("UPDATE t SET local = true, constraints = author()", Delete)]
    [InlineData($"{Functions} GRANT EXECUTE ON FUNCTION auth.sign_in(text) TO PUBLIC", Delete)]
    [InlineData("CREATE TEMP TABLE staging () ON COMMIT DROP; TABLE staging", Delete)]
    [InlineData("CREATE TEMP TABLE t () ON COMMIT DROP; DROP TABLE t", Delete)]
    [InlineData("DECLARE orders CURSOR WITH HOLD FOR TABLE t", "FETCH orders")]
    [InlineData("LOCK TABLE t; SELECT pg_advisory_xact_lock(1)", Delete)]
    public void State_that_changes_no_later_result_is_accepted(string before, string after) =>
        Check($"BEGIN;\n{before};\nCOMMIT;\n{after}");

    private static void Check(string sql)
    {
        var file = new SqlMigration("2.sql", sql);
        TransactionState.ThrowIfOutlivesCommit([SqlScript.Parse(file)], [new("1.sql", Functions), file]);
    }
}
