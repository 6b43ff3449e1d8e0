using AspireElection.Fencing;
using AspireElection.Stores.Sql;
using AspireElection.Stores.Tests.Servers;
using Npgsql;

namespace AspireElection.Stores.Tests.Sql;

/// <summary>The SQL store on PostgreSQL. These tests bypass the pooler, which knows only one user.</summary>
[Collection<SqlOnPostgres>]
public sealed class PostgreSqlTests(PooledPostgresDatabase database) : SqlTestBase(database)
{
    private string Direct => $"Port={database.Server.Port}";

    [Theory]
    [InlineData("Password=s3cret", "password authentication failed", "check the user, the password")]
    [InlineData("Database=missing", "\"missing\" does not exist", "create the database")]
    public async Task A_wrong_connection_string_is_reported_with_the_servers_message_and_a_remedy(
        string setting, string found, string remedy)
    {
        var message = await GetErrorAsync(Open($"{Direct};{setting}"));
        Assert.Contains(found, message, StringComparison.Ordinal);
        Assert.Contains(remedy, message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_that_cannot_create_the_table_gets_a_script_after_which_the_election_works()
    {
        await Database.QueryAsync($"CREATE ROLE {Table} LOGIN PASSWORD 's3cret'; CREATE SCHEMA {Table}");
        await Database.QueryAsync($"GRANT USAGE ON SCHEMA {Table} TO {Table}");
        var store = Open($"{Direct};Username={Table};Password=s3cret", schema: Table);

        await Database.QueryAsync((await GetErrorAsync(store)).Split("run: ")[1]);
        await Database.QueryAsync($"GRANT SELECT, INSERT, UPDATE ON {Table}.{Table} TO {Table}");

        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task A_standby_is_refused_with_the_reason()
    {
        var primary = DisposeAfterTest(new PostgresServer());
        await primary.StartAsync();
        var standby = DisposeAfterTest(await PostgresServer.StandbyOfAsync(primary));

        var message = await GetErrorAsync(Open($"Port={standby.Port};Password={standby.Password}"), standby.Password);

        Assert.Contains("connect to the primary", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task SQL_and_PostgreSQL_fenced_transactions_share_one_fence()
    {
        var source = DisposeAfterTest(NpgsqlDataSource.Create(Database.ConnectionString));
        var (old, next) = (new Term(Election, new("node-1", "x"), 5), new Term(Election, new("node-2", "x"), 6));

        await using (var fenced = await SqlFencedTransaction.BeginAsync(source, old))
            await fenced.CommitAsync();
        await using (var fenced = await PostgresFencedTransaction.BeginAsync(source, next, LongLease))
            await fenced.CommitAsync();

        await Assert.ThrowsAsync<StaleTermException>(() => SqlFencedTransaction.BeginAsync(source, old));
    }

    [Fact]
    public async Task A_store_elects_through_a_data_source_and_does_not_dispose_it()
    {
        var source = DisposeAfterTest(NpgsqlDataSource.Create(Database.ConnectionString));
        await using (var store = SqlStore.Create(source, new() { Table = Table }))
            await Acquire(store, CreateCandidacy("node-1"));

        await using var command = source.CreateCommand($"SELECT record_key FROM {Table}");
        Assert.Equal($"{Election}.lease", await command.ExecuteScalarAsync());
    }
}
