using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests SQL files that meet another session's locks, or a timeout.</summary>
public sealed class SqlFileLockTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    [Fact]
    public async Task A_migration_file_that_another_election_is_applying_takes_effect_once()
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
        var label = MigrationSessions.LabelSetting(term, isLocal: true);
        await frozen.Connection.RunAsync([new($"SELECT {label}")], default);
        var statement = frozen.Connection.RunAsync([new("SELECT pg_sleep(600)")], default);

        await MigrateAsync(Prices, "UPDATE prices SET cents = 0");

        Assert.Equal(
            PostgresErrorCodes.AdminShutdown, (await Assert.ThrowsAsync<PostgresException>(() => statement)).SqlState);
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

        await using var replica = CreateReplica(Store, Prices, "ALTER TABLE prices ADD currency text DEFAULT 'EUR'");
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
        await Postgres.QueryAsync($"CREATE DATABASE {Database}");
        await Postgres.QueryAsync($"ALTER ROLE postgres IN DATABASE {Database} SET lock_timeout = '{ofRole}'");

        await MigrateAsync("CREATE TABLE seen AS SELECT current_setting('lock_timeout')");

        Assert.Equal(expected, await QueryAsync("SELECT * FROM seen"));
    }

    [Theory]
    [InlineData("", "SET LOCAL statement_timeout = 0;")]
    [InlineData(SqlScript.Marker, "SET statement_timeout = 0;")]
    public async Task The_remedy_for_the_statement_timeout_of_the_role_works(string marker, string remedy)
    {
        await Postgres.QueryAsync($"CREATE DATABASE {Database}");
        await Postgres.QueryAsync($"ALTER ROLE postgres IN DATABASE {Database} SET statement_timeout = '2s'");

        Assert.Contains(remedy, await FailAsync($"{marker}\nSELECT pg_sleep(60)"), StringComparison.Ordinal);

        await MigrateAsync($"{marker}\n{remedy} SELECT pg_sleep(2.1)");
    }
}
