using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests that SQL files share a session, and that each behaves as it would in a new one.</summary>
public sealed class SqlSessionTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string AllowCopy = "-- aspire-election:allow copy";
    private const string RecordSession = "INSERT INTO public.sessions VALUES (pg_backend_pid())";

    private readonly string _database = $"shop_{Guid.NewGuid():n}";
    private NpgsqlDataSourceBuilder _source = null!;

    public async ValueTask InitializeAsync()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await QueryAsync("CREATE TABLE sessions (pid int); CREATE SEQUENCE numbers CACHE 10");
        _source = new($"{postgres.ConnectionString};Database={_database}");
    }

    public ValueTask DisposeAsync() => default;

    [Theory]
    [InlineData(null, "IMMEDIATE")]
    [InlineData("session", "DEFERRED")]
    [InlineData("transaction", "IMMEDIATE")]
    [InlineData("transaction", "DEFERRED")]
    public async Task A_file_leaves_nothing_in_the_session_for_the_next(string? poolMode, string constraints)
    {
        await using var pooler = poolMode is null ? null : await UsePoolerAsync(poolMode);
        var file = $"""
            {RecordSession};
            {Expect("current_user = 'postgres' AND session_user = 'postgres'")};
            {Expect("current_schema() = 'public'")};
            {Expect("current_setting('lock_timeout') = '2s'")};
            {Expect("current_setting('idle_in_transaction_session_timeout') <> '0'")};
            {Expect("current_setting('application_name') LIKE 'AspireElection migration %'")};
            {Expect("NOT EXISTS (SELECT pg_listening_channels())")};
            {Expect("NOT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND objid = 42)")};
            {Expect("nextval('numbers') % 10 = 1")};
            CREATE TEMP TABLE staging (id int PRIMARY KEY, parent int REFERENCES staging INITIALLY {constraints});
            INSERT INTO staging VALUES (1, 1);
            PREPARE "Fill" AS SELECT 1;
            DECLARE pending CURSOR WITH HOLD FOR SELECT * FROM staging;
            SELECT pg_advisory_lock(42);
            LISTEN changes;
            SET lock_timeout = 0;
            SET idle_in_transaction_session_timeout = 0;
            SET default_transaction_read_only = on;
            SET search_path = '';
            SET SESSION AUTHORIZATION pg_monitor;
            SET ROLE pg_read_all_stats;
            """;

        await MigrateAsync(file, file, file);

        Assert.Equal(1L, await CountSessionsAsync());
    }

    [Fact]
    public async Task A_deferred_trigger_sees_the_temporary_tables_and_a_new_enum_value_is_usable_in_the_next_file() =>
        await MigrateAsync(
            """
            CREATE TYPE mood AS ENUM ('sad');
            CREATE TABLE moods (mood mood);
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO moods TABLE staging; SET search_path = other; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER keep AFTER INSERT ON sessions INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION keep()
            """,
            "SELECT 'sad'::mood",
            "ALTER TYPE mood ADD VALUE 'glad'",
            $"CREATE TEMP TABLE staging AS SELECT 'glad'::mood; {RecordSession}",
            Expect("(TABLE moods) = 'glad'"));

    [Fact]
    public async Task A_custom_setting_that_a_function_sets_is_undefined_in_the_next_file() =>
        await MigrateAsync(
            """
            CREATE FUNCTION sign_in() RETURNS text LANGUAGE sql AS $$ SELECT set_config('app.user', 'x', true) $$;
            CREATE FUNCTION author() RETURNS text LANGUAGE sql AS $$ SELECT current_setting('app.user', true) $$
            """,
            "SELECT sign_in()",
            Expect("author() IS NULL"));

    [Fact]
    public async Task A_function_uses_the_column_type_of_a_table_that_was_re_created() =>
        await MigrateAsync(
            """
            CREATE TABLE prices (amount int);
            CREATE FUNCTION price() RETURNS numeric LANGUAGE plpgsql
                AS 'DECLARE amount prices.amount%TYPE := 1.5; BEGIN RETURN amount; END'
            """,
            "SELECT price()",
            "DROP TABLE prices; CREATE TABLE prices (amount numeric)",
            Expect("price() = 1.5"));

    [Fact]
    public async Task A_function_uses_the_array_type_of_a_table_that_was_re_created() =>
        await MigrateAsync(
            """
            CREATE TABLE orders (id int);
            CREATE FUNCTION total() RETURNS int LANGUAGE plpgsql
                AS 'DECLARE items orders[] := ARRAY(SELECT o FROM orders o); BEGIN RETURN cardinality(items); END'
            """,
            "SELECT total()",
            "DROP TABLE orders; CREATE TABLE orders (id int); INSERT INTO orders VALUES (1)",
            Expect("total() = 1"));

    [Fact]
    public async Task A_file_that_adds_or_drops_a_column_shares_the_session()
    {
        await MigrateAsync(
            $"CREATE TABLE orders (id int, note text); {RecordSession}",
            $"ALTER TABLE orders DROP note; ALTER TABLE orders ADD total int; {RecordSession}");

        Assert.Equal(1L, await CountSessionsAsync());
    }

    [Theory]
    [InlineData("SET search_path = ''")]
    [InlineData("DO $$ BEGIN IF false THEN ALTER ROLE postgres SET search_path = sales; END IF; END $$")]
    [InlineData("DO $$ BEGIN RAISE WARNING 'check the prices'; END $$")]
    public async Task A_file_that_changes_no_default_shares_the_session(string statement)
    {
        await MigrateAsync(RecordSession, $"{RecordSession}; {statement}", RecordSession);

        Assert.Equal(1L, await CountSessionsAsync());
    }

    [Fact]
    public async Task Constraints_stay_deferred_while_a_deferred_trigger_runs() =>
        await MigrateAsync($"""
            CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree INITIALLY DEFERRED);
            CREATE FUNCTION plant() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO tree VALUES (2, 1); INSERT INTO tree VALUES (1, NULL); RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER plant AFTER INSERT ON sessions INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION plant();
            {RecordSession}
            """);

    [Theory]
    [InlineData("ALTER DATABASE {0} SET work_mem = 777")]
    [InlineData("ALTER ROLE postgres IN DATABASE {0} SET work_mem = 777")]
    [InlineData("DO $$ BEGIN EXECUTE format('ALTER %s {0} SET work_mem = 777', 'DATABASE'); END $$")]
    [InlineData(SqlScript.Marker + "\nALTER DATABASE {0} SET work_mem = 777")]
    public async Task A_new_default_of_the_database_or_role_applies_to_the_next_file(string change)
    {
        await MigrateAsync(
            RecordSession,
            change.Replace("{0}", _database, StringComparison.Ordinal),
            $"{Expect("current_setting('work_mem') = '777kB'")}; {RecordSession}",
            RecordSession);

        Assert.Equal(2L, await CountSessionsAsync());
    }

    [Fact]
    public async Task State_that_no_reset_removes_does_not_reach_a_later_file() =>
        await MigrateAsync(
            "CREATE TABLE prices (tenant int DEFAULT current_setting('app.tenant', true)::int, amount int)",
            "SET LOCAL app.tenant = 1",
            "INSERT INTO prices DEFAULT VALUES",
            "CREATE TEMP TABLE staging AS SELECT 1",
            "SET temp_buffers = '64MB'",
            """
            CREATE FUNCTION price() RETURNS numeric LANGUAGE plpgsql
                AS 'DECLARE amount prices.amount%TYPE = 1.5; BEGIN RETURN amount; END';
            SELECT price()
            """,
            "ALTER TABLE IF EXISTS ONLY prices ALTER COLUMN amount SET DATA TYPE numeric",
            Expect("price() = 1.5"));

    [Fact]
    public async Task Each_file_sees_what_a_connection_initializer_has_set_up()
    {
        _source.UsePhysicalConnectionInitializer(_ => { }, async connection =>
        {
            await using var command = new NpgsqlCommand("CREATE TEMP TABLE initialized ()", connection);
            await command.ExecuteNonQueryAsync();
        });

        await MigrateAsync("TABLE initialized", "TABLE initialized");
    }

    [Fact]
    public async Task Each_file_has_the_role_and_the_settings_of_the_connection_string()
    {
        await QueryAsync("GRANT ALL ON SCHEMA public TO pg_monitor");
        _source.ConnectionStringBuilder.Options = "-c role=pg_monitor -c work_mem=777";
        _source.ConnectionStringBuilder.Timezone = "Asia/Tokyo";
        var file = $"""
            {Expect("current_user = 'pg_monitor' AND current_setting('work_mem') = '777kB'")};
            {Expect("current_setting('TimeZone') = 'Asia/Tokyo'")};
            SET ROLE NONE; SET work_mem = 888; SET TIME ZONE 'UTC'
            """;

        await MigrateAsync(file, file, file);
    }

    [Fact]
    public async Task Behind_a_pooler_each_file_has_the_time_zone_of_the_connection_string()
    {
        await using var pooler = await UsePoolerAsync("transaction");
        _source.ConnectionStringBuilder.Timezone = "Asia/Tokyo";
        var file = Expect("current_setting('TimeZone') = 'Asia/Tokyo'");

        await MigrateAsync(file, file);
    }

    [Theory]
    [InlineData("SELECT ON pg_db_role_setting")]
    [InlineData("SELECT ON pg_database")]
    [InlineData("EXECUTE ON FUNCTION has_function_privilege(text, text)")]
    [InlineData("EXECUTE ON FUNCTION pg_prepared_statement()")]
    public async Task A_role_that_may_not_inspect_its_session_gets_a_session_for_each_file(string permission)
    {
        await QueryAsync($"""
            CREATE ROLE {_database} LOGIN PASSWORD '{postgres.Password}';
            GRANT ALL ON SCHEMA public TO PUBLIC; GRANT ALL ON sessions TO PUBLIC;
            REVOKE {permission} FROM PUBLIC
            """);
        _source.ConnectionStringBuilder.Username = _database;

        await MigrateAsync(RecordSession, RecordSession);

        Assert.Equal(2L, await CountSessionsAsync());
    }

    [Theory]
    [InlineData("UPDATE election_fence SET token = 9223372036854775807", false)]
    [InlineData("INSERT INTO applied_migrations VALUES ('2.sql', '', 1, 'other')", true)]
    public async Task A_shared_session_does_not_send_a_file_that_is_fenced_or_recorded(string first, bool succeeds)
    {
        var failure = await TryMigrateAsync(first, "SELECT nextval('numbers')");

        Assert.Equal(succeeds, failure is null);
        Assert.Equal(false, await QueryAsync("SELECT is_called FROM numbers"));
        Assert.Equal(1L, await QueryAsync("SELECT count(*) FROM applied_migrations WHERE node_id <> 'other'"));
    }

    [Fact]
    public async Task The_text_of_a_file_reaches_no_span_even_if_the_server_quotes_it()
    {
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "AspireElection" or "Npgsql",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        var secret = $"secret_{Guid.NewGuid():n}";

        var failure = await TryMigrateAsync(
            $"SELECT '{secret}';\nCOPY sessions /* {secret} */ FROM stdin;\n1\n\\.\n",
            $"{SqlScript.Marker}\nSELECT '{secret}'",
            $"CREATE ROLE reports '{secret}'");

        Assert.Contains(secret, failure, StringComparison.Ordinal);
        Assert.Contains(spans, span => span is { DisplayName: "3.sql", StatusDescription: "3.sql: error 42601" });
        var traced = spans.Where(span => span.Recorded)
            .Select(span => $"{span.StatusDescription} {string.Join(' ', span.TagObjects)}");
        Assert.DoesNotContain(traced, text => text.Contains(secret, StringComparison.Ordinal));
    }

    private static string Expect(string condition) => $"DO $$ BEGIN ASSERT {condition}, $m${condition}$m$; END $$";

    private async Task<PgBouncer> UsePoolerAsync(string mode)
    {
        var pooler = await PgBouncer.StartAsync(postgres, mode);
        _source = new($"{pooler.ConnectionString};Database={_database}");
        return pooler;
    }

    private async Task MigrateAsync(params string[] files)
    {
        if (await TryMigrateAsync(files) is { } failure)
            Assert.Fail(failure);
    }

    /// <summary>Returns the first failure, because a retry has a new session and would hide it.</summary>
    private async Task<string?> TryMigrateAsync(params string[] files)
    {
        await using var store = new InProcessStore();
        await using var replica = new Replica("node", store, election =>
        {
            election.Services.AddSingleton(_ => _source.Build());
            election.AddSqlMigrations(
                _ => [.. files.Select((sql, i) => new SqlMigration($"{i + 1}.sql", $"{AllowCopy}\n{sql}"))]);
        });
        var migrated = replica.WaitForAsync();
        await Wait.UntilAsync(
            () => migrated.IsCompletedSuccessfully || Failure() is not null,
            "the first attempt ends",
            within: TimeSpan.FromMinutes(1));
        return Failure();

        string? Failure() =>
            replica.Log.FirstOrDefault(line => line.Contains("will be retried", StringComparison.Ordinal));
    }

    private Task<object?> CountSessionsAsync() => QueryAsync("SELECT count(DISTINCT pid) FROM sessions");

    private Task<object?> QueryAsync(string sql) => postgres.QueryAsync(sql, _database);
}
