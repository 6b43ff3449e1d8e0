using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests how SQL files are applied and recorded.</summary>
public sealed class SqlFileTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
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

        // The error code distinguishes this trace from those of concurrent tests.
        await FailAsync(Prices, "DO $$ BEGIN RAISE SQLSTATE 'SPAN1'; END $$");

        var step = spans.First(span => span.StatusDescription == "2.sql: error SPAN1").Parent!;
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

    [Fact]
    public async Task A_dropped_database_is_created_and_migrated_again()
    {
        await MigrateAsync(Prices);
        await Postgres.QueryAsync($"DROP DATABASE {Database} WITH (FORCE)");

        await MigrateAsync(Prices);

        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));
    }

    [Fact]
    public async Task With_no_pending_migrations_a_replica_does_not_need_the_migration_lease()
    {
        await MigrateAsync(Prices);
        await using var otherBuild =
            new Candidate("shop.migrations", Store, new ElectionOptions { LeaseDuration = TimeSpan.FromMinutes(5) });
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
            "node", Store, election => election.AddSqlMigrations(_ => files).Services.AddSingleton(source));

        await replica.WaitForAsync();

        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));
        Assert.Equal(3L, await QueryAsync("SELECT count(*) FROM applied_migrations"));
    }
}
