using AspireElection.Hosting;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests SQL files in a database that another tool has migrated.</summary>
public sealed class OtherToolTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    private const string Raise = "UPDATE prices SET cents = cents + 1;";
    private const string GooseRaise = $"-- +goose Up\n{Raise}";
    private const string DbmateRaise = $"-- migrate:up\n{Raise}";

    private const string DbUp =
        "CREATE TABLE journal (schemaversionsid serial, scriptname varchar(255), applied timestamp); " +
        "INSERT INTO journal (scriptname) VALUES ";

    private const string Flyway =
        "CREATE TABLE flyway_schema_history (installed_rank serial, version varchar(50), type varchar(20), " +
        "script varchar(1000), success bool); " +
        "INSERT INTO flyway_schema_history (version, type, script, success) VALUES ";

    private const string Goose =
        "CREATE TABLE goose_db_version (id serial, version_id bigint, is_applied bool); " +
        "INSERT INTO goose_db_version (version_id, is_applied) VALUES (0, true), ";

    private const string Dbmate =
        "CREATE TABLE schema_migrations (version varchar); INSERT INTO schema_migrations VALUES ";

    [Fact]
    public async Task A_file_of_goose_with_NO_TRANSACTION_creates_an_index_concurrently()
    {
        await MigrateAsync(Prices, """
            -- +goose Up
            -- +goose NO TRANSACTION
            CREATE INDEX CONCURRENTLY by_cents ON prices (cents);
            -- +goose Down
            DROP INDEX CONCURRENTLY by_cents;
            """);

        Assert.Equal(true, await QueryAsync("SELECT indisvalid FROM pg_index WHERE indexrelid = 'by_cents'::regclass"));
    }

    [Theory]
    [InlineData("DbUp", $"{DbUp}('002_raise.sql')", "002_raise.sql", Raise)]
    [InlineData("DbUp", $"{DbUp}('Shop.Scripts.002_Raise.sql')", "002_raise.sql", Raise)]
    [InlineData("DbUp", $"{DbUp}('002_raise.sql')", "Scripts.002_raise.sql", Raise)]
    [InlineData("Flyway", $"{Flyway}(NULL, 'SQL', 'db/R__views.sql', true)", "R__views.sql", Raise)]
    [InlineData("Flyway", $"{Flyway}('1.1', 'SQL', 'V1.1__a.sql', true)", "V01_1__renamed.sql", Raise)]
    [InlineData("Flyway", $"{Flyway}('1', 'BASELINE', '<< Flyway Baseline >>', true)", "V1__a.sql", Raise)]
    [InlineData("goose", $"{Goose}(1, true), (2, true)", "00001_raise.sql", GooseRaise)]
    [InlineData("goose", $"{Goose}(1, true), (20260101, true)", "20260101_raise.sql", Raise)]
    [InlineData("goose", $"{Goose}(1, true)", "00001_raise.sql", Raise)]
    [InlineData("dbmate", $"{Dbmate}('20260101120000'), ('20260202')", "20260101120000_raise.sql", DbmateRaise)]
    [InlineData(
        "golang-migrate", "CREATE TABLE schema_migrations AS SELECT 10 AS version, true dirty", "9.up.sql", Raise)]
    [InlineData("sql-migrate", "CREATE TABLE gorp_migrations AS SELECT '1.sql' id, now() applied_at", "1.sql", Raise)]
    [InlineData("node-pg-migrate", "CREATE TABLE pgmigrations AS SELECT '1_a' AS name, now() run_on", "1_a.sql", Raise)]
    [InlineData("Liquibase", "CREATE TABLE log AS SELECT 'db/a.sql' filename, 1 orderexecuted", "a.sql", Raise)]
    public async Task A_file_that_the_tool_has_applied_is_refused_until_it_has_the_marker(
        string tool, string history, string name, string sql)
    {
        const string Allow = "-- aspire-election:allow other-history";
        await PrepareAsync(history);

        await using (var refused = CreateReplica(election => election.AddSqlMigrations(_ => [new(name, sql)])))
        {
            _ = refused.WaitForAsync();
            await refused.UntilLoggedAsync(Allow);
            Assert.Contains(refused.Log, line => line.Contains($"{name}: {tool} ", StringComparison.Ordinal));
        }

        Assert.Equal(100, await QueryAsync("TABLE prices"));
        await AssertAppliedAsync(election => election.AddSqlMigrations(_ => [new(name, $"{Allow}\n{sql}")]));
    }

    [Theory]
    [InlineData($"{DbUp}('001_prices.sql')", "001_raise.sql", Raise)]
    [InlineData($"{DbUp}('Shop.1.2.sql')", "2.sql", Raise)]
    [InlineData($"{Flyway}('1', 'SQL', 'V1__a.sql', true), ('2', 'SQL', 'V2__b.sql', false)", "V2__b.sql", Raise)]
    [InlineData($"{Flyway}('1', 'SQL', 'V1__a.sql', true), ('1', 'UNDO_SQL', 'U1__a.sql', true)", "V1__a.sql", Raise)]
    [InlineData($"{Goose}(1, true), (2, true), (2, false)", "2_raise.sql", GooseRaise)]
    [InlineData($"{Goose}(1, true), (2, true)", "0001_raise.sql", Raise)]
    [InlineData($"{Dbmate}('1')", "2_raise.sql", DbmateRaise)]
    [InlineData("CREATE TABLE releases AS SELECT 1 AS version", "1.sql", Raise)]
    [InlineData($"CREATE SCHEMA other; SET LOCAL search_path = other; {DbUp}('1.sql')", "1.sql", Raise)]
    public async Task A_new_file_is_applied(string history, string name, string sql)
    {
        await PrepareAsync(history);

        await AssertAppliedAsync(election => election.AddSqlMigrations(_ => [new(name, sql)]));
    }

    [Fact]
    public async Task New_files_after_the_step_of_the_tool_may_begin_with_its_numbers()
    {
        await PrepareAsync($"{Goose}(1, true)");

        await AssertAppliedAsync(election => election.AddStep(() => { }).AddSqlMigrations(_ => [new("1.sql", Raise)]));
    }

    [Fact]
    public async Task A_folder_whose_applied_files_share_the_tools_numbers_may_continue()
    {
        await PrepareAsync($"{Goose}(1, true), (2, true)");
        await MigrateAsync("SELECT 1");

        await MigrateAsync("SELECT 1", Raise);

        Assert.Equal(101, await QueryAsync("TABLE prices"));
    }

    [Fact]
    public async Task A_file_that_an_earlier_step_applies_in_the_same_run_is_refused()
    {
        await PrepareAsync("");
        await using var replica = CreateReplica(election => election
            .AddMigrations<IServiceProvider>((_, _) => QueryAsync($"{DbUp}('1.sql')"), version: "1")
            .AddSqlMigrations(_ => [new("1.sql", Raise)]));

        _ = replica.WaitForAsync();

        await replica.UntilLoggedAsync("1.sql: DbUp ");
        Assert.Equal(100, await QueryAsync("TABLE prices"));
    }

    private async Task PrepareAsync(string history)
    {
        await Postgres.QueryAsync($"CREATE DATABASE {Database}");
        await QueryAsync($"{Prices}; {history}");
    }

    private async Task AssertAppliedAsync(Action<ElectionBuilder> addSteps)
    {
        await using var replica = CreateReplica(addSteps);
        await replica.WaitForAsync();
        Assert.Equal(101, await QueryAsync("TABLE public.prices"));
    }

    private Replica CreateReplica(Action<ElectionBuilder> addSteps) => new("node", Store, election =>
    {
        election.Services.AddSingleton(_ => new NpgsqlSlimDataSourceBuilder(ConnectionString).Build());
        addSteps(election);
    });
}
