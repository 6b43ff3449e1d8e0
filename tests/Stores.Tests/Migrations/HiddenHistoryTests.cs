using AspireElection.Hosting;
using AspireElection.Migrations;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests a default search path that does not lead to an existing <c>applied_migrations</c>.</summary>
public sealed class HiddenHistoryTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    private const string Sales = "CREATE SCHEMA sales";
    private const string Refusal = "applied_migrations is in the schema public, which the default search_path lacks";
    private const string Histories = "SELECT count(*) FROM pg_class WHERE relname = 'applied_migrations'";

    [Theory]
    [InlineData("ALTER DATABASE {db} SET search_path = sales")]
    [InlineData("ALTER ROLE current_user IN DATABASE {db} SET search_path = sales")]
    [InlineData($"{SqlScript.Marker}\nALTER DATABASE {{db}} SET search_path = sales")]
    public async Task The_next_start_is_refused_until_the_path_has_the_schema_of_the_history(string change)
    {
        string[] files = [Prices, Sales, change.Replace("{db}", Database, StringComparison.Ordinal)];
        await MigrateAsync(files);

        Assert.StartsWith(Refusal, await FailAsync(files), StringComparison.Ordinal);

        Assert.Equal(1L, await QueryAsync(Histories));
        await QueryAsync(files[2].Replace("= sales", "= sales, public", StringComparison.Ordinal));
        await MigrateAsync([.. files, "UPDATE prices SET cents = cents + 1"]);
        Assert.Equal(101L, await QueryAsync("SELECT sum(cents) FROM prices"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(SqlScript.Marker)]
    public async Task A_later_file_of_the_same_run_waits_until_the_history_has_been_moved(string marker)
    {
        string[] files = [Sales, SetDefaultPath("sales"), $"{marker}\n{Prices}"];

        Assert.Contains(Refusal, await FailAsync(files), StringComparison.Ordinal);

        Assert.Equal(true, await QueryAsync("SELECT to_regclass('prices') IS NULL"));
        await QueryAsync("ALTER TABLE public.applied_migrations SET SCHEMA sales");
        await MigrateAsync(files);
        Assert.Equal(1L, await QueryAsync(Histories));
    }

    [Fact]
    public async Task An_empty_first_schema_in_the_default_of_the_database_is_no_tenant()
    {
        await MigrateAsync(Prices);
        await QueryAsync($"{Sales}; {SetDefaultPath("sales, public")}");

        await MigrateAsync(Prices, "UPDATE prices SET cents = 1");

        Assert.Equal(1L, await QueryAsync(Histories));
    }

    [Fact]
    public async Task Another_election_on_the_default_path_starts_its_own_history()
    {
        await MigrateAsync(Prices);
        await QueryAsync($"{Sales}; {SetDefaultPath("sales")}");
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        await using var other = new Replica(
            "node",
            Store,
            election => election.AddSqlMigrations(_ => [new("1.sql", Prices)]).Services.AddSingleton(source),
            election: "sales");

        await other.WaitForAsync();

        Assert.Equal(2L, await QueryAsync(Histories));
    }

    [Fact]
    public async Task A_user_without_access_to_the_other_history_starts_its_own()
    {
        await MigrateAsync(Prices);
        await QueryAsync($"""
            CREATE ROLE {Database} LOGIN PASSWORD '{Postgres.Password}'; {Sales} AUTHORIZATION {Database};
            ALTER ROLE {Database} SET search_path = sales
            """);
        ReplicaConnectionString = $"{ConnectionString};Username={Database}";

        await MigrateAsync(Prices);

        Assert.Equal(2L, await QueryAsync(Histories));
    }

    private string SetDefaultPath(string path) => $"ALTER DATABASE {Database} SET search_path = {path}";
}
