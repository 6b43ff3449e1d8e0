using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests SQL migration files on a real server. Each test uses a database that does not exist yet.</summary>
public sealed class SqlFileTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncDisposable
{
    private const string Prices = "CREATE TABLE prices (cents int); INSERT INTO prices VALUES (100)";

    private readonly InProcessStore _store = new();
    private string? _throughPooler;
    private readonly string _database = $"shop_{Guid.NewGuid():n}";

    private string ConnectionString => $"{postgres.ConnectionString};Database={_database}";

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task A_migration_file_with_explicit_transactions_is_applied_atomically_and_only_once()
    {
        const string Raise =
            "START TRANSACTION; UPDATE prices SET cents = cents + 10; COMMIT; START TRANSACTION; " +
            "ALTER TABLE prices ADD currency text NOT NULL";

        Assert.StartsWith(
            "2.sql: column \"currency\"", await FailAsync(Prices, $"{Raise}; COMMIT;"), StringComparison.Ordinal);
        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));

        await MigrateAsync(Prices, $"{Raise} DEFAULT 'EUR'; COMMIT;");
        await MigrateAsync(Prices, $"{Raise} DEFAULT 'EUR'; COMMIT;");
        Assert.Equal(110, await QueryAsync("SELECT cents FROM prices"));
    }

    [Fact]
    public async Task Each_file_has_a_span_that_shows_whether_it_failed()
    {
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "AspireElection",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        // The name of the missing table distinguishes this trace from those of concurrent tests.
        await FailAsync(Prices, $"DROP TABLE {_database}");

        var step = spans.First(span => span.StatusDescription?.Contains(_database, StringComparison.Ordinal) == true)
            .Parent!;
        Assert.Equal("migrate SQL files", step.DisplayName);
        Assert.Equal(
            ["1.sql: Unset", "2.sql: Error"],
            spans.Where(span => span.Parent == step).Select(span => $"{span.DisplayName}: {span.Status}"));
    }

    [Fact]
    public async Task A_first_start_creates_the_schema_on_the_search_path()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection("shop")
            .UsePostgres(options => options.ConnectionString = $"{ConnectionString};Search Path=shop")
            .AddMigrations<IServiceProvider>((_, _) => Task.CompletedTask);
        await using var host = (IAsyncDisposable)builder.Build();

        await ((IHost)host).GetElection("shop").WaitForJobAsync("migrations")
            .WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(1L, await QueryAsync("SELECT count(to_regclass('shop.election_terms'))"));
    }

    [Fact]
    public async Task A_pg_dump_file_is_applied_with_its_data_and_its_settings_do_not_reach_the_next_migration()
    {
        const string Dump = """
            \restrict key
            SET idle_in_transaction_session_timeout = 0;
            SET client_encoding = 'LATIN1';
            SELECT pg_catalog.set_config('search_path', '', false);
            CREATE TABLE public.towns (name text);
            CREATE FUNCTION public.twice(integer) RETURNS integer LANGUAGE sql
                BEGIN ATOMIC
             SELECT 1;
             SELECT CASE WHEN true THEN $1 * 2 END;
            END;
            COPY public.towns (name) FROM stdin;
            Köln; it's
            \.
            \unrestrict key
            """;

        await MigrateAsync(Dump.ReplaceLineEndings("\r\n"), "", "UPDATE towns SET name = name || twice(21)");

        Assert.Equal("Köln; it's42", await QueryAsync("SELECT name FROM towns"));
        Assert.Equal(3L, await QueryAsync("SELECT count(*) FROM applied_migrations"));
    }

    [Fact]
    public async Task An_invalid_migration_file_is_reported_by_name_before_any_file_is_applied()
    {
        var error = await FailAsync(Prices, "CREATE INDEX CONCURRENTLY by_cents ON prices (cents)");

        Assert.StartsWith(
            "2.sql: line 1: this statement cannot run inside a transaction", error, StringComparison.Ordinal);
        Assert.Equal(true, await QueryAsync("SELECT to_regclass('prices') IS NULL"));
    }

    [Fact]
    public async Task A_retried_no_transaction_migration_skips_completed_statements_and_replaces_an_invalid_index()
    {
        const string Index = $"""
            {SqlScript.Marker}
            BEGIN; INSERT INTO prices VALUES (100); COMMIT;
            CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS by_cents ON public.prices (cents);
            """;
        Assert.Contains("23505", await FailAsync(Prices, Index), StringComparison.Ordinal);

        await QueryAsync("UPDATE prices SET cents = 1 WHERE ctid = (SELECT min(ctid) FROM prices)");
        await MigrateAsync(Prices, Index);

        Assert.Equal(101L, await QueryAsync("SELECT sum(cents) FROM prices"));
        Assert.Equal(true, await QueryAsync("SELECT indisvalid FROM pg_index WHERE indexrelid = 'by_cents'::regclass"));
        Assert.Equal(
            "1.sql 2.sql", await QueryAsync("SELECT string_agg(file, ' ' ORDER BY file) FROM applied_migrations"));
    }

    [Fact]
    public async Task The_no_transaction_marker_can_be_added_to_a_migration_file_that_was_already_applied()
    {
        await MigrateAsync(Prices);

        await MigrateAsync($"{SqlScript.Marker}\r\n{Prices}");
    }

    [Theory]
    [InlineData("1.sql", "1.sql is the name of two different migrations")]
    [InlineData("2.sql", "2.sql: line 1")]
    public async Task No_migration_step_is_applied_if_a_later_step_has_an_invalid_file(string name, string error)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await using var replica = new Replica("node", _store, election =>
        {
            election.Services.AddSingleton(_ => NpgsqlDataSource.Create(_throughPooler ?? ConnectionString));
            election.AddSqlMigrations(_ => [new("1.sql", Prices)]).AddSqlMigrations(_ => [new(name, "ROLLBACK")]);
        });

        _ = replica.WaitForAsync();

        await replica.UntilLoggedAsync(error);
        Assert.Equal(true, await QueryAsync("SELECT to_regclass('prices') IS NULL"));
    }

    [Fact]
    public async Task A_dropped_database_is_created_and_migrated_again()
    {
        await MigrateAsync(Prices);
        await postgres.QueryAsync($"DROP DATABASE {_database} WITH (FORCE)");

        await MigrateAsync(Prices);

        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));
    }

    [Fact]
    public async Task With_no_pending_migrations_a_replica_does_not_need_the_migration_lease()
    {
        await MigrateAsync(Prices);
        await using var otherBuild =
            new Candidate("shop.migrations", _store, new ElectionOptions { LeaseDuration = TimeSpan.FromMinutes(5) });
        await otherBuild.UntilLeadingAsync();

        await MigrateAsync(Prices);
    }

    [Fact]
    public async Task Replicas_that_elect_in_a_missing_database_create_it_once_and_all_start()
    {
        var stores =
            Enumerable.Range(0, 3).Select(_ => new PostgresStore(ConnectionString, Timing.BootClock.Instance)).ToList();
        var replicas = stores.ConvertAll(store => CreateReplica(store, Prices));

        await Task.WhenAll(replicas.Select(replica => replica.WaitForAsync()));

        Assert.Single(replicas.SelectMany(replica => replica.Log), line =>
            line.Contains("created the missing database", StringComparison.Ordinal));
        Assert.Equal(1L, await QueryAsync("SELECT count(*) FROM prices"));
        await Task.WhenAll(replicas.Select(replica => replica.DisposeAsync().AsTask()));
        await Task.WhenAll(stores.Select(store => store.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task A_migration_file_that_a_leader_of_an_earlier_release_is_applying_takes_effect_once()
    {
        const string Raise = "UPDATE prices SET cents = cents + 10";
        await MigrateAsync(Prices);
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        await using var old = await Fencing.PostgresFencedTransaction
            .BeginAsync(source, new Term("shop", new CandidateId("old", "a"), 1), TimeSpan.FromMinutes(1));
        await old.Connection.RunAsync(
            [
                new(Raise),
                AspireElection.Stores.Postgres.Sql.Command(
                    "INSERT INTO applied_migrations VALUES ('2.sql', $1, 1, 'old')",
                    new SqlMigration("2.sql", Raise).Checksum),
            ],
            default);

        var migrating = MigrateAsync(Prices, Raise);
        await Wait.UntilAsync(
            async () => await QueryAsync("SELECT count(*) > 0 FROM pg_locks WHERE NOT granted") is true,
            "the new replica waits for the old leader");
        await old.CommitAsync();
        await migrating;

        Assert.Equal(110, await QueryAsync("SELECT cents FROM prices"));
    }

    [Fact]
    public async Task The_next_holder_of_the_migration_lease_terminates_the_statement_of_a_frozen_predecessor()
    {
        await MigrateAsync(Prices);
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        var term = new Term(
            "shop.migrations",
            new CandidateId("frozen", "a"),
            (long)(await QueryAsync("SELECT max(token) + 1 FROM election_fence"))!);
        await using var frozen =
            await Fencing.PostgresFencedTransaction.BeginAsync(source, term, TimeSpan.FromMinutes(5));
        await frozen.Connection.RunAsync([MigrationSessions.Label(term, isLocal: true)], default);
        var statement = frozen.Connection.RunAsync([new("SELECT pg_sleep(600)")], default);

        await MigrateAsync(Prices, "UPDATE prices SET cents = 0");

        Assert.Equal(
            PostgresErrorCodes.AdminShutdown, (await Assert.ThrowsAsync<PostgresException>(() => statement)).SqlState);
    }

    [Fact]
    public async Task A_no_transaction_migration_file_is_refused_behind_a_transaction_pooler()
    {
        await MigrateAsync(Prices);
        await using var pooler = await PgBouncer.StartAsync(postgres, "transaction");
        _throughPooler = $"{pooler.ConnectionString};Database={_database}";
        var error = await FailAsync(Prices, "-- aspire-election:no-transaction\nVACUUM prices");
        Assert.StartsWith(
            "2.sql runs outside a transaction and needs one server session", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_waits_behind_a_backup_gives_way_to_queries_and_is_applied_afterwards()
    {
        await MigrateAsync(Prices);
        await using var backup = new NpgsqlConnection(ConnectionString);
        await backup.OpenAsync();
        await using var reading = await backup.BeginTransactionAsync();
        await using (var read = new NpgsqlCommand("SELECT * FROM prices", backup))
            await read.ExecuteNonQueryAsync();

        await using var replica = CreateReplica(_store, Prices, "ALTER TABLE prices ADD currency text DEFAULT 'EUR'");
        var migrated = replica.WaitForAsync();
        await Wait.UntilAsync(
            async () => await QueryAsync("SELECT bool_or(NOT granted) FROM pg_locks") is true, "the file waits");

        Assert.Equal(100, await QueryAsync("SET lock_timeout = '8s'; SELECT cents FROM prices"));
        await reading.CommitAsync();
        await migrated;
        Assert.Equal("EUR", await QueryAsync("SELECT currency FROM prices"));
    }

    [Theory]
    [InlineData("SET LOCAL lock_timeout = '1min';", "1min")]
    [InlineData("-- aspire-election:no-transaction", "0")]
    public async Task A_file_can_wait_longer_for_its_locks(string firstLine, string expected)
    {
        await MigrateAsync($"{firstLine}\nCREATE TABLE seen AS SELECT current_setting('lock_timeout')");

        Assert.Equal(expected, await QueryAsync("SELECT * FROM seen"));
    }

    [Theory]
    [InlineData("300ms", "300ms")]
    [InlineData("1min", "2s")]
    [InlineData("0", "2s")]
    public async Task A_file_keeps_a_stricter_lock_timeout_of_the_role(string ofRole, string expected)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await postgres.QueryAsync($"ALTER ROLE postgres IN DATABASE {_database} SET lock_timeout = '{ofRole}'");

        await MigrateAsync("CREATE TABLE seen AS SELECT current_setting('lock_timeout')");

        Assert.Equal(expected, await QueryAsync("SELECT * FROM seen"));
    }

    [Fact]
    public async Task A_renamed_file_is_rejected_until_it_has_a_comment()
    {
        const string Raise = "UPDATE prices SET cents = cents * 100";
        await MigrateAsync(Prices, Raise);
        await QueryAsync("UPDATE applied_migrations SET file = 'former.sql' WHERE file = '2.sql'");

        var error = await FailAsync(Prices, "DELETE FROM prices", Raise);

        Assert.StartsWith("3.sql was already applied as former.sql. Restore that", error, StringComparison.Ordinal);
        Assert.Equal(10_000, await QueryAsync("SELECT cents FROM prices"));
        await MigrateAsync(Prices, $"-- again\n{Raise}");
        Assert.Equal(1_000_000, await QueryAsync("SELECT cents FROM prices"));
    }

    [Theory]
    [InlineData("ANALYZE", "1.sql")]
    [InlineData("ANALYZE", "former.sql (step 0123456789ab-1)")]
    [InlineData("-- nothing", "former.sql")]
    public async Task A_repeated_file_a_progress_row_and_an_empty_file_are_no_rename(string sql, string recordedAs)
    {
        await MigrateAsync(sql);
        await QueryAsync($"UPDATE applied_migrations SET file = '{recordedAs}'");

        await MigrateAsync(sql, sql);

        Assert.Equal(1L, await QueryAsync("SELECT count(*) FROM applied_migrations WHERE file = '2.sql'"));
    }

    [Fact]
    public async Task A_file_that_equals_another_services_runs_with_a_marker_that_keeps_its_checksum()
    {
        const string Raise = "UPDATE prices SET cents = cents + 1";
        await MigrateAsync(Prices, Raise);
        await QueryAsync("UPDATE applied_migrations SET file = 'billing.sql' WHERE file = '2.sql'");
        Assert.Contains(SqlMigration.NotRenamedMarker, await FailAsync(Prices, Raise), StringComparison.Ordinal);

        await MigrateAsync(Prices, $"{SqlMigration.NotRenamedMarker} \r\n{Raise}");
        await MigrateAsync(Prices, Raise);

        Assert.Equal(102, await QueryAsync("SELECT cents FROM prices"));
    }

    [Theory]
    [InlineData("", "SET LOCAL statement_timeout = 0;")]
    [InlineData(SqlScript.Marker, "SET statement_timeout = 0;")]
    public async Task The_remedy_for_the_statement_timeout_of_the_role_works(string marker, string remedy)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await postgres.QueryAsync($"ALTER ROLE postgres IN DATABASE {_database} SET statement_timeout = '2s'");

        Assert.Contains(remedy, await FailAsync($"{marker}\nSELECT pg_sleep(60)"), StringComparison.Ordinal);

        await MigrateAsync($"{marker}\n{remedy} SELECT pg_sleep(2.1)");
    }

    [Theory]
    [InlineData("SELECT 1;\n-- A comment\nSELECT 1,\nmissing;\nSELECT 2", "(42703) at line 4")]
    [InlineData("SELECT 1;\r\nSELECT '😀😀😀',\r\nx", "(42703) at line 3")]
    [InlineData("CREATE TABLE t ();\nTABLE t;\nDROP TABLE t;\nTABLE t;\nTABLE t", "(42P01) at line 4")]
    [InlineData("DO 'BEGIN END';\nSET work_mem = 777;\nSELECT\n1 +", "(42601) at line 4")]
    [InlineData("DO $$\nBEGIN\nmistake;\nEND $$", "(42601) at line 3")]
    [InlineData("CREATE TABLE t (a int);\nCOPY t FROM stdin;\n1\n\\.\nSELECT x", "(42703) at line 5")]
    [InlineData("SELECT 1;\nCOPY t FROM stdin\nmistake;\n1\n\\.", "(42601) at line 3")]
    [InlineData(SqlScript.Marker + "\nSELECT 1;\nSELECT\nmissing", "(42703) at line 4")]
    [InlineData("SELECT 1;\nSELECT 1 / 0", "(22012)")]
    [InlineData("SELECT 1 / (2 - n) FROM generate_series(1, 2) n;\nSELECT 1", "(22012)")]
    [InlineData("DO 'BEGIN PERFORM missing; END'", "(42703)")]
    public async Task An_error_names_the_line_if_the_server_reports_a_position(string sql, string ending) =>
        Assert.EndsWith(ending, await FailAsync(sql), StringComparison.Ordinal);

    [Fact]
    public async Task An_error_names_the_line_in_a_file_that_is_sent_in_several_batches()
    {
        var valid = string.Concat(Enumerable.Repeat("SELECT 1;\n", 700));

        Assert.EndsWith("at line 701", await FailAsync($"{valid}SELECT missing"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rollback_scripts_are_recorded_but_not_executed()
    {
        const string Drop = "DROP TABLE prices";
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        SqlMigration[] files =
        [
            new("V1__prices.sql", $"-- +goose Up\n{Prices};\n-- +goose Down\n{Drop}"),
            new("U1__prices.sql", Drop),
            new("2.down.sql", Drop),
        ];
        await using var replica = new Replica(
            "node", _store, election => election.AddSqlMigrations(_ => files).Services.AddSingleton(source));

        await replica.WaitForAsync();

        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));
        Assert.Equal(3L, await QueryAsync("SELECT count(*) FROM applied_migrations"));
    }

    private async Task MigrateAsync(params string[] files)
    {
        await using var replica = CreateReplica(_store, files);
        var waiting = replica.WaitForAsync();
        await Wait.UntilAsync(
            () =>
                waiting.IsCompleted ||
                replica.Log.Any(line => line.Contains("will be retried", StringComparison.Ordinal)),
            "the migrations end",
            within: TimeSpan.FromMinutes(1));
        Assert.True(waiting.IsCompletedSuccessfully, string.Join('\n', replica.Log));
    }

    private async Task<string> FailAsync(params string[] files)
    {
        await using var replica = CreateReplica(_store, files);
        _ = replica.WaitForAsync();
        string? error = null;
        await Wait.UntilAsync(
            async () => (error = (await replica.StateAsync())?.LastError) is not null,
            "the migrations fail",
            within: TimeSpan.FromMinutes(1));
        return error!;
    }

    private Replica CreateReplica(IElectionStore store, params string[] files) => new("node", store, election =>
    {
        election.Services.AddSingleton(_ => NpgsqlDataSource.Create(_throughPooler ?? ConnectionString));
        election.AddSqlMigrations(_ => [.. files.Select((sql, index) => new SqlMigration($"{index + 1}.sql", sql))]);
    });

    private Task<object?> QueryAsync(string sql) => postgres.QueryAsync(sql, _database);
}
