using AspireElection.Hosting;
using AspireElection.Migrations;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests which SQL files are rejected, and what their errors say.</summary>
public sealed class SqlFileErrorTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    [Fact]
    public async Task An_invalid_migration_file_is_reported_by_name_before_any_file_is_applied()
    {
        var error = await FailAsync(Prices, "CREATE INDEX CONCURRENTLY by_cents ON prices (cents)");

        Assert.StartsWith(
            "2.sql: line 1: this statement cannot run inside a transaction", error, StringComparison.Ordinal);
        Assert.Equal(true, await QueryAsync("SELECT to_regclass('prices') IS NULL"));
    }

    [Theory]
    [InlineData("BEGIN\nUPDATE prices SET cents = 200;\nCOMMIT;")]
    [InlineData("COPY prices FROM stdin; UPDATE prices SET cents = 200;\n\\.")]
    [InlineData("UPDATE prices SET cents = 200 WHERE $1")]
    public async Task A_mistyped_file_is_not_recorded_and_takes_effect_when_it_is_corrected(string mistyped)
    {
        await MigrateAsync(Prices);

        Assert.StartsWith("2.sql: line 1: ", await FailAsync(Prices, mistyped), StringComparison.Ordinal);

        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));
        await MigrateAsync(Prices, "BEGIN TRAN;\nUPDATE prices SET cents = 200;\nCOMMIT\nGO");
        Assert.Equal(200, await QueryAsync("SELECT cents FROM prices"));
    }

    [Theory]
    [InlineData("1.sql", "1.sql is the name of two different migrations")]
    [InlineData("2.sql", "2.sql: line 1")]
    public async Task No_migration_step_is_applied_if_a_later_step_has_an_invalid_file(string name, string error)
    {
        await Postgres.QueryAsync($"CREATE DATABASE {Database}");
        await using var replica = new Replica("node", Store, election =>
        {
            election.Services.AddSingleton(_ => NpgsqlDataSource.Create(ReplicaConnectionString ?? ConnectionString));
            election.AddSqlMigrations(_ => [new("1.sql", Prices)]).AddSqlMigrations(_ => [new(name, "ROLLBACK")]);
        });

        _ = replica.WaitForAsync();

        await replica.UntilLoggedAsync(error);
        Assert.Equal(true, await QueryAsync("SELECT to_regclass('prices') IS NULL"));
    }

    [Fact]
    public async Task A_no_transaction_migration_file_is_refused_behind_a_transaction_pooler()
    {
        await MigrateAsync(Prices);
        await using var pooler = await PgBouncer.StartAsync(Postgres, "transaction");
        ReplicaConnectionString = $"{pooler.ConnectionString};Database={Database}";
        var error = await FailAsync(Prices, "-- aspire-election:no-transaction\nVACUUM prices");
        Assert.StartsWith(
            "2.sql runs outside a transaction and needs one server session", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renamed_file_is_rejected_until_it_has_a_comment()
    {
        const string Raise = "UPDATE prices SET cents = cents * 100";
        await MigrateAsync(Prices, Raise);
        await QueryAsync("UPDATE applied_migrations SET file = 'former.sql' WHERE file = '2.sql'");

        var error = await FailAsync(Prices, "DELETE FROM prices", Raise);

        Assert.StartsWith("3.sql: it was already applied as former.sql. Restore", error, StringComparison.Ordinal);
        Assert.Equal(10_000, await QueryAsync("SELECT cents FROM prices"));
        await MigrateAsync(Prices, $"-- again\n{Raise}");
        Assert.Equal(1_000_000, await QueryAsync("SELECT cents FROM prices"));
    }

    [Theory]
    [InlineData("ANALYZE", "former.sql (step 0123456789ab-1)")]
    [InlineData("-- nothing", "former.sql")]
    public async Task A_progress_row_and_an_empty_file_are_no_rename(string sql, string recordedAs)
    {
        await MigrateAsync(sql);
        await QueryAsync($"UPDATE applied_migrations SET file = '{recordedAs}'");

        await MigrateAsync(Prices, sql);

        Assert.Equal(1L, await QueryAsync("SELECT count(*) FROM applied_migrations WHERE file = '2.sql'"));
    }

    [Fact]
    public async Task A_file_that_equals_another_services_runs_with_a_marker_that_keeps_its_checksum()
    {
        const string Raise = "UPDATE prices SET cents = cents + 1";
        await MigrateAsync(Prices, Raise);
        await QueryAsync("UPDATE applied_migrations SET file = 'billing.sql' WHERE file = '2.sql'");
        Assert.Contains("aspire-election:allow copy", await FailAsync(Prices, Raise), StringComparison.Ordinal);

        await MigrateAsync(Prices, $"-- aspire-election:not-renamed \r\n{Raise}");
        await MigrateAsync(Prices, Raise);

        Assert.Equal(102, await QueryAsync("SELECT cents FROM prices"));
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
}
