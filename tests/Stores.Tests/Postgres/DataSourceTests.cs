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
    public async Task A_login_that_gets_its_permissions_from_a_connection_initializer_can_acquire_a_lease()
    {
        var login = await CreateLoginWithoutPermissionsAsync();
        await Acquire(
            WithInitializer(login, $"SET ROLE {_name}_owner; SET search_path = {_name}"), CreateCandidacy("node-1"));
        Assert.Equal("node-1", await QueryScalarAsync<string>($"SELECT node_id FROM {_name}.election_terms"));
    }

    [Fact]
    public async Task A_reused_pooled_connection_keeps_the_role_of_its_initializer()
    {
        var source = CreateSource(await CreateLoginWithoutPermissionsAsync(), $"SET ROLE {_name}_owner");
        var store = DisposeAfterTest(new PostgresStore(source, Clock) { Schema = _name });
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await store.WriteAsync(grant.Term, "key", "value", TestCancellation);
        Assert.Equal("value", (await store.ReadAsync(Election, "", TestCancellation))["key"]);
    }

    [Fact]
    public async Task Without_a_schema_a_reused_pooled_connection_reads_the_ledger_on_the_search_path_of_its_login()
    {
        await Server.QueryAsync($"CREATE SCHEMA {_name}");
        var earlierRelease = CreateStore();
        var grant = await Acquire(earlierRelease, CreateCandidacy("node-1"));
        await earlierRelease.WriteAsync(grant.Term, "key", "value", TestCancellation);
        var source = CreateSource(Server.ConnectionString, $"SET search_path = {_name}");
        var store = DisposeAfterTest(new PostgresStore(source, Clock));

        await store.ListAsync(Election, TestCancellation);

        Assert.Contains("key", await store.ReadAsync(Election, "", TestCancellation));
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

    [Fact]
    public async Task A_connection_initializer_that_changes_the_search_path_does_not_split_an_existing_election()
    {
        await Server.QueryAsync($"CREATE SCHEMA {_name}");
        var earlierRelease = CreateStore();
        var grant = await Acquire(earlierRelease, CreateCandidacy("node-1"));
        var next =
            Acquire(WithInitializer(Server.ConnectionString, $"SET search_path = {_name}"), CreateCandidacy("node-2"));
        await UntilWaiting(1);
        Assert.False(next.IsCompleted);
        await earlierRelease.ReleaseAsync(grant.Term, TestCancellation);
        Assert.True((await next).PreviousTermReleased);
    }

    [Fact]
    public async Task Election_tables_in_use_in_two_possible_schemas_are_an_error_until_the_Schema_option_is_set()
    {
        await Acquire(CreateStore(), CreateCandidacy("node-1"));
        await Acquire(
            DisposeAfterTest(new PostgresStore(Source, Clock) { Schema = _name }),
            CreateCandidacy("other", election: "other"));
        var refused =
            await GetAcquireErrorAsync(WithInitializer(Server.ConnectionString, $"SET search_path = {_name}"));
        Assert.Contains("set the store's Schema option", refused, StringComparison.Ordinal);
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

    private async Task<string> CreateLoginWithoutPermissionsAsync()
    {
        await Server.QueryAsync($"""
            CREATE ROLE {_name}_owner; CREATE SCHEMA {_name} AUTHORIZATION {_name}_owner;
            CREATE ROLE {_name} LOGIN NOINHERIT PASSWORD 'secret' IN ROLE {_name}_owner
            """);
        return new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Username = _name, Password = "secret" }
            .ConnectionString;
    }

    private PostgresStore WithInitializer(string connectionString, string sql) =>
        DisposeAfterTest(new PostgresStore(CreateSource($"{connectionString};No Reset On Close=true", sql), Clock));

    private NpgsqlDataSource CreateSource(string connectionString, string initializer)
    {
        var builder = new NpgsqlDataSourceBuilder(connectionString)
            .UsePhysicalConnectionInitializer(
                _ => throw new NotSupportedException(),
                async connection =>
                {
                    await using var command = new NpgsqlCommand(initializer, connection);
                    await command.ExecuteNonQueryAsync();
                });
        return DisposeAfterTest(builder.Build());
    }
}
