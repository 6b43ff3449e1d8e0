using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests the warnings about a SQL file that succeeds, but may not do what its author intended.</summary>
public sealed class SqlFileWarningTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    private const string NoTransaction = "-- aspire-election:no-transaction\n";
    private const string Sales = "CREATE SCHEMA sales";

    [Theory]
    [InlineData("")]
    [InlineData(NoTransaction)]
    public async Task A_grant_without_effect_is_logged_with_its_file_which_counts_as_applied(string marker)
    {
        var log = await MigrateAsync(
            $"{Prices}; GRANT SELECT ON prices TO pg_monitor",
            $"{marker}SET ROLE pg_monitor; GRANT SELECT ON prices TO PUBLIC",
            Sales);

        Assert.Equal(
            ["Election 'shop': the server warned in 2.sql: no privileges were granted for \"prices\" (01007)"],
            ServerWarningsIn(log));
        Assert.Equal(3L, await QueryAsync("SELECT count(*) FROM applied_migrations"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(NoTransaction)]
    public async Task Only_the_first_20_warnings_of_each_file_are_logged(string marker)
    {
        var log = await MigrateAsync(
            $"{marker}{Raise("NOTICE", 1, 30)}; {Raise("WARNING", 1, 15)}; {Raise("WARNING", 16, 500)}",
            Raise("WARNING", 1, 21));

        var expected =
            from file in Enumerable.Range(1, 2)
            from row in Enumerable.Range(1, 20)
            select $"Election 'shop': the server warned in {file}.sql: row {row} (01000)";
        Assert.Equal(expected, ServerWarningsIn(log));
    }

    [Theory]
    [InlineData("")]
    [InlineData(NoTransaction)]
    public async Task Notices_and_a_files_own_transaction_cause_no_warning(string marker)
    {
        var log = await MigrateAsync($"{marker}BEGIN; DROP TABLE IF EXISTS missing; COMMIT; {Raise("INFO", 1, 1)}");

        Assert.Empty(ServerWarningsIn(log));
    }

    [Theory]
    [InlineData("")]
    [InlineData(NoTransaction)]
    public async Task A_warning_is_logged_although_its_file_fails(string marker)
    {
        await using var replica = CreateReplica(Store, $"{marker}{Raise("WARNING", 1, 1)}; SELECT 1 / 0");

        _ = replica.WaitForAsync();

        await replica.UntilLoggedAsync("the server warned in 1.sql: row 1");
    }

    [Theory]
    [InlineData("{0}")]
    [InlineData(NoTransaction + "BEGIN; {0}; COMMIT")]
    public async Task A_logger_can_write_a_warning_to_the_table_that_the_file_changes(string template)
    {
        const string Logs = "CREATE TABLE logs (event int)";
        const string ReducedPrecision = "ALTER TABLE logs ADD COLUMN seen timestamp(7)";
        await MigrateAsync(Logs);
        await using var database = NpgsqlDataSource.Create($"{ConnectionString};Options=-c lock_timeout=5s");
        using var tableLogger = new CapturingLogger(LogLevel.Warning, logged =>
        {
            using var insert = database.CreateCommand($"INSERT INTO logs (event) VALUES ({logged.Id})");
            insert.ExecuteNonQuery();
        });
        await using var replica =
            CreateReplica(Store, Logs, template.Replace("{0}", ReducedPrecision, StringComparison.Ordinal));
        replica.Host.Services.GetRequiredService<ILoggerFactory>().AddProvider(tableLogger);

        await replica.WaitForAsync();

        Assert.Equal(true, await QueryAsync("SELECT EXISTS (SELECT FROM logs WHERE event = 143)"));
    }

    private static string Raise(string level, int first, int last) =>
        $"DO $$ BEGIN FOR i IN {first}..{last} LOOP RAISE {level} 'row %', i; END LOOP; END $$";

    private static IEnumerable<string> ServerWarningsIn(IEnumerable<string> log) =>
        log.Where(line => line.Contains("the server warned", StringComparison.Ordinal));
}
