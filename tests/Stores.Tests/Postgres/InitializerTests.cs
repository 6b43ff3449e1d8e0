using AspireElection.Hosting;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>The store's sessions and its pool use the same tables, whatever a connection initializer sets.</summary>
[Collection(SharedPostgres.Name)]
public sealed class InitializerTests(PostgresServer server) : PostgresFacts(server)
{
    private readonly string _name = $"n{Guid.NewGuid():N}";

    /// <summary>The schema on the login's search path. <see cref="_name"/> is that of the initializer.</summary>
    private string LoginSchema => $"{_name}_login";

    private string Login =>
        new NpgsqlConnectionStringBuilder(Server.ConnectionString) { SearchPath = LoginSchema }.ConnectionString;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_login_that_gets_its_permissions_from_the_initializer_uses_a_lease_and_its_ledger(bool hasSchema)
    {
        await Server.QueryAsync($"""
            CREATE ROLE {_name}_owner; CREATE SCHEMA {_name} AUTHORIZATION {_name}_owner;
            CREATE ROLE {_name} LOGIN NOINHERIT PASSWORD 'secret' IN ROLE {_name}_owner
            """);
        var login =
            new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Username = _name, Password = "secret" };
        var initializer = $"SET ROLE {_name}_owner" + (hasSchema ? "" : $"; SET search_path = {_name}");
        var store = CreateStore(CreateSource(login.ConnectionString, initializer), hasSchema ? _name : null);

        await AssertWritesToAsync(store, _name);
    }

    [Fact]
    public async Task A_new_election_has_all_its_tables_in_the_schema_of_the_initializer()
    {
        await CreateSchemasAsync();

        await AssertWritesToAsync(CreateStore(CreateSource()), _name);

        Assert.Equal(
            0, await QueryScalarAsync<long>("SELECT count(*) FROM pg_tables WHERE schemaname = $1", LoginSchema));
    }

    [Fact]
    public async Task Tables_that_are_in_use_on_the_search_path_of_the_login_take_precedence()
    {
        await CreateSchemasAsync();
        var withoutInitializer = CreateStore(Login);
        var grant = await Acquire(withoutInitializer, CreateCandidacy("node-1"));
        await withoutInitializer.WriteAsync(grant.Term, "key", "value", TestCancellation);
        var store = CreateStore(CreateSource());

        Assert.Contains("key", await store.ReadAsync(Election, "", TestCancellation));
        var next = Acquire(store, CreateCandidacy("node-2"));
        await withoutInitializer.ReleaseAsync(grant.Term, TestCancellation);

        Assert.True((await next).PreviousTermReleased);
    }

    [Fact]
    public async Task Tables_without_terms_or_ledger_rows_on_the_search_path_of_the_login_are_ignored()
    {
        await SplitAsync();
        await Server.QueryAsync($"DELETE FROM {LoginSchema}.election_ledger; DELETE FROM {LoginSchema}.election_log");

        await AssertWritesToAsync(CreateStore(CreateSource()), _name);
    }

    [Fact]
    public async Task Leases_in_both_schemas_are_refused()
    {
        await CreateSchemasAsync();
        await Acquire(CreateStore(Login), CreateCandidacy("node-1"));
        await Acquire(CreateStore(Source, _name), CreateCandidacy("other", election: "other"));

        AssertNamesSchemas(await GetAcquireErrorAsync(CreateStore(CreateSource())));
    }

    [Fact]
    public async Task A_split_ledger_fails_the_start_and_every_call()
    {
        await SplitAsync();
        var source = CreateSource();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection(Election).UsePostgres(source);
        using var host = builder.Build();

        var start = await Assert.ThrowsAsync<StoreUnavailableException>(() => host.StartAsync(TestCancellation));
        var read = await Assert.ThrowsAsync<StoreUnavailableException>(
            async () => await CreateStore(source).ReadAsync(Election, "", TestCancellation));

        Assert.All([start.Message, read.Message, await GetAcquireErrorAsync(CreateStore(source))], AssertNamesSchemas);
    }

    [Fact]
    public async Task The_statements_of_the_manual_join_a_split_ledger()
    {
        await SplitAsync();
        var page = await File.ReadAllTextAsync(
            Path.Combine(SourceFolder.Root, "docs/reference/stores/postgres.md"), TestCancellation);
        var statements = page.Split("## Connection initializers")[1].Split("```")[1]["sql".Length..];

        await Server.QueryAsync(statements
            .Replace("app.", $"{_name}.", StringComparison.Ordinal)
            .Replace("public.", $"{LoginSchema}.", StringComparison.Ordinal));

        var store = CreateStore(CreateSource(), _name);
        var ledger = await store.ReadAsync(Election, "", TestCancellation);
        Assert.Equal(("first", "later", "later"), (ledger["first"], ledger["both"], ledger["later"]));
        Assert.Equal(["first", "later"], await store.ReadLogAsync(Election, "log", TestCancellation));
    }

    [Fact]
    public async Task A_host_starts_although_the_server_is_unavailable()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddElection(Election).UsePostgres(CreateSource($"Host=127.0.0.1;Port={FreePorts.Next()}", "SELECT 1"));
        using var host = builder.Build();

        await host.StartAsync(TestCancellation);

        Assert.False(host.GetElection(Election).IsLeader);
        await host.StopAsync(TestCancellation);
    }

    private void AssertNamesSchemas(string message) => Assert.All(
        [$"{_name} ", $"{LoginSchema} ", "Schema option"],
        text => Assert.Contains(text, message, StringComparison.Ordinal));

    private async Task AssertWritesToAsync(PostgresStore store, string schema)
    {
        var grant = await Acquire(store, CreateCandidacy("node-2"));
        // The later statements reuse the pooled connection of the first.
        for (var i = 0; i < 5; i++)
            await store.WriteAsync(grant.Term, $"key-{i}", "value", TestCancellation);

        Assert.Equal("node-2", await QueryScalarAsync<string>($"SELECT node_id FROM {schema}.election_terms"));
        Assert.Equal(
            5, await QueryScalarAsync<long>($"SELECT count(*) FROM {schema}.election_ledger WHERE key LIKE 'key-%'"));
    }

    /// <summary>Leaves the leases in the initializer's schema, and a part of the ledger in each schema.</summary>
    private async Task SplitAsync()
    {
        await CreateSchemasAsync();
        var sessions = CreateStore(Source, _name);
        var term = (await Acquire(sessions, CreateCandidacy("node-1"))).Term;
        await WriteAsync(sessions, "first");
        await WriteAsync(CreateStore(Login), "later");
        await sessions.ReleaseAsync(term, TestCancellation);

        async Task WriteAsync(PostgresStore store, string text)
        {
            await store.WriteAsync(term, text, text, TestCancellation);
            await store.WriteAsync(term, "both", text, TestCancellation);
            await store.AppendAsync(term, "log", text, 10, TestCancellation);
        }
    }

    private async Task CreateSchemasAsync() =>
        await Server.QueryAsync($"CREATE SCHEMA {_name}; CREATE SCHEMA {LoginSchema}");

    private PostgresStore CreateStore(NpgsqlDataSource source, string? schema = null) =>
        DisposeAfterTest(new PostgresStore(source, Clock) { Schema = schema });

    private NpgsqlDataSource CreateSource() => CreateSource(Login, $"SET search_path = {_name}");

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
