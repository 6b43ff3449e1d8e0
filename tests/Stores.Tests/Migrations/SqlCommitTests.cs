using AspireElection.Migrations;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests what happens when a SQL file commits, and at the <c>COMMIT</c> statements within it.</summary>
public sealed class SqlCommitTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    private const string Audit = """
        CREATE SCHEMA books;
        CREATE TABLE entries (id int); CREATE TABLE log (author text); CREATE TABLE books.log (author text);
        GRANT ALL ON SCHEMA books TO PUBLIC; GRANT ALL ON entries, books.log TO PUBLIC;
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO log VALUES (current_user); RETURN NULL; END';
        CREATE CONSTRAINT TRIGGER noted AFTER INSERT ON entries INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()
        """;

    private const string SlowCopy = "CREATE TRIGGER slow AFTER INSERT ON t EXECUTE FUNCTION pause();\n" +
        "COPY t FROM stdin;\n1\n\\.\n";

    private const string SlowCommit =
        "CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pause();" +
        "INSERT INTO t VALUES (1)";

    [Theory]
    [InlineData("")]
    [InlineData("LOCAL")]
    public async Task A_deferred_trigger_has_the_search_path_and_the_role_of_its_file(string scope)
    {
        await MigrateAsync(
            Audit,
            $"SET {scope} search_path = books; SET {scope} ROLE pg_monitor; INSERT INTO public.entries VALUES (1)",
            "INSERT INTO entries VALUES (2)");

        Assert.Equal("pg_monitor postgres", await QueryAsync("SELECT (TABLE books.log) || ' ' || (TABLE log)"));
    }

    [Fact]
    public async Task A_deferred_trigger_runs_at_the_files_own_commit_and_is_deferred_again_afterward()
    {
        await MigrateAsync(Audit, """
            BEGIN; INSERT INTO entries VALUES (1); COMMIT;
            BEGIN; INSERT INTO entries VALUES (2); CREATE TABLE seen AS SELECT count(*) FROM log; COMMIT;
            """);

        Assert.Equal(1L, await QueryAsync("TABLE seen"));
        Assert.Equal(2L, await QueryAsync("SELECT count(*) FROM log"));
    }

    [Fact]
    public async Task A_table_with_a_deferred_key_can_be_altered_after_the_files_own_commit() =>
        await MigrateAsync("""
            CREATE TEMP TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree INITIALLY DEFERRED);
            BEGIN; INSERT INTO tree VALUES (2, 1); INSERT INTO tree VALUES (1, NULL); COMMIT;
            ALTER TABLE tree ADD name text;
            BEGIN; INSERT INTO tree VALUES (4, 3); INSERT INTO tree VALUES (3, NULL); COMMIT;
            """);

    [Fact]
    public async Task A_local_setting_that_would_outlive_a_commit_is_refused_and_either_marker_applies_the_file()
    {
        const string File = "BEGIN;\nSET LOCAL search_path = books;\nCOMMIT;\nINSERT INTO log VALUES ('x')";
        const string Allow = "-- aspire-election:allow transaction-state";

        var error = await FailAsync(Audit, File);

        Assert.StartsWith("2.sql: line 2: ", error, StringComparison.Ordinal);
        Assert.Contains(Allow, error, StringComparison.Ordinal);
        Assert.Equal(true, await QueryAsync("SELECT to_regclass('log') IS NULL"));
        await MigrateAsync(Audit, $"{SqlScript.Marker}\n{File}", $"{Allow}\n{File};");
        Assert.Equal("xx", await QueryAsync("SELECT (TABLE log) || (TABLE books.log)"));
    }

    [Fact]
    public async Task A_copy_and_a_commit_may_take_longer_than_the_default_command_timeout()
    {
        // Each file has a separate test instance, and so a database, because waiting twice would take over a minute.
        await Task.WhenAll(new[] { SlowCopy, SlowCommit }.Select(async file =>
        {
            await using var test = new SqlCommitTests(Postgres);
            await test.MigrateAsync(Pause(seconds: 32), file);
            Assert.Equal(1, await test.QueryAsync("TABLE t"));
        }));
    }

    [Theory]
    [InlineData(SlowCopy)]
    [InlineData(SlowCommit)]
    public async Task A_shutdown_cancels_a_slow_copy_or_commit(string file)
    {
        await using (var replica = CreateReplica(Store, Pause(seconds: 600), file))
        {
            _ = replica.WaitForAsync();
            await UntilSleepingAsync(true);
        }

        await UntilSleepingAsync(false);
        Assert.Equal(0L, await QueryAsync("SELECT count(*) FROM t"));
    }

    [Theory]
    [InlineData("COPY (SELECT 1) TO stdout")]
    [InlineData("CREATE TABLE t (id int);\nCOPY t FROM stdin (FORMAT binary);\n\\.\n")]
    [InlineData("SELECT pg_terminate_backend(pg_backend_pid())")]
    public async Task An_error_of_the_driver_or_the_connection_names_the_file(string file) =>
        Assert.StartsWith("2.sql: ", await FailAsync(Prices, file), StringComparison.Ordinal);

    private static string Pause(int seconds) =>
        "CREATE TABLE t (id int); CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql " +
        $"AS 'BEGIN PERFORM pg_sleep({seconds}); RETURN NULL; END'";

    private Task UntilSleepingAsync(bool expected) => Wait.UntilAsync(
        async () => Equals(
            expected,
            await Postgres.QueryAsync(
                $"SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = '{Database}'")),
        expected ? "the trigger runs" : "the trigger has ended",
        within: TimeSpan.FromMinutes(1));
}
