using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// The store connects as the application's data source does, and leaves that data source's pool unchanged.
/// </summary>
[Collection(SharedPostgres.Name)]
public sealed class DataSourceTests(PostgresServer server) : PostgresFacts(server)
{
    private readonly string _name = $"n{Guid.NewGuid():N}";

    [Theory]
    [InlineData("No Reset On Close=true")]
    [InlineData("No Reset On Close=false")]
    public async Task The_stores_schema_setting_does_not_stay_on_a_pooled_connection(string pooling)
    {
        var source =
            DisposeAfterTest(NpgsqlDataSource.Create($"{Server.ConnectionString};Maximum Pool Size=1;{pooling}"));
        var store = DisposeAfterTest(new PostgresStore(source, Clock) { Schema = _name });
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await store.WriteAsync(grant.Term, "key", "value", TestCancellation);
        Assert.Equal("value", (await store.ReadAsync(Election, "", TestCancellation))["key"]);
        await using var settings =
            source.CreateCommand("SELECT concat(current_schema(), ' ', current_setting('synchronous_commit'))");
        Assert.Equal(
            $"public {await QueryScalarAsync<string>("SHOW synchronous_commit")}", await settings.ExecuteScalarAsync());
        Assert.Equal(
            1, await QueryScalarAsync<long>($"SELECT count(*) FROM {_name}.election_ledger WHERE key = 'key'"));
    }

    [Fact]
    public async Task A_store_with_a_connection_string_does_not_read_the_catalog_of_types()
    {
        await Server.QueryAsync($"CREATE ROLE {_name} LOGIN PASSWORD 'secret'");
        await Server.QueryAsync($"CREATE DATABASE {_name} OWNER {_name}");
        var settings = new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Database = _name };
        await using (var administrator = NpgsqlDataSource.Create(settings))
        {
            await using var revoke = administrator.CreateCommand("REVOKE SELECT ON pg_enum FROM PUBLIC");
            await revoke.ExecuteNonQueryAsync(TestCancellation);
        }

        settings.Username = _name;
        settings.Password = "secret";
        var store = DisposeAfterTest(new PostgresStore(settings.ConnectionString, Clock));
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await store.WriteAsync(grant.Term, "key", "value", TestCancellation);
        Assert.Equal("value", (await store.ReadAsync(Election, "", TestCancellation))["key"]);
    }

    [Theory]
    [InlineData("provider")]
    [InlineData("periodic provider")]
    [InlineData("changed later")]
    public async Task The_current_password_of_the_data_source_is_used(string from)
    {
        var withoutPassword = new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Password = null };
        var builder = new NpgsqlDataSourceBuilder(withoutPassword.ConnectionString);
        if (from == "provider")
            builder.UsePasswordProvider(_ => Server.Password, (_, _) => ValueTask.FromResult(Server.Password));
        if (from == "periodic provider")
            builder.UsePeriodicPasswordProvider((_, _) => ValueTask.FromResult(Server.Password), LongLease, LongLease);
        var source = DisposeAfterTest(builder.Build());
        var store = DisposeAfterTest(new PostgresStore(source, Clock));
        if (from == "changed later")
        {
            Assert.Contains(
                "No password has been provided", await GetAcquireErrorAsync(store), StringComparison.Ordinal);
            source.Password = Server.Password;
        }

        await Acquire(store, CreateCandidacy("node-1"));
    }
}
