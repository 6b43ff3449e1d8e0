using AspireElection.Stores.InProcess;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Replicas whose clients have connected before another tool creates an enum in a migration step.</summary>
public sealed class NewTypeTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private readonly InProcessStore _store = new();
    private readonly string _database = $"shop_{Guid.NewGuid():n}";

    private enum Size { Small }

    public async ValueTask InitializeAsync() => await postgres.QueryAsync($"CREATE DATABASE {_database}");

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData("data source", "127.0.0.1")]
    [InlineData("data source", "127.0.0.1,localhost")]
    [InlineData("keyed data source", "127.0.0.1")]
    [InlineData("context", "127.0.0.1")]
    [InlineData("context", "127.0.0.1,localhost")]
    public async Task The_next_step_and_a_replica_that_waits_can_use_a_new_type(string registration, string hosts)
    {
        await using var migrators = await ConnectAsync(hosts);
        await using var waiters = await ConnectAsync(hosts);
        await using var migrator = Create("migrator", migrators, registration);
        await using var waiter = Create("waiter", waiters, registration);

        await migrator.WaitForAsync();
        await waiter.WaitForAsync();

        Assert.Equal(Size.Small, await ReadAsync(waiters));
        Assert.Null(Assert.Single((await migrator.StateAsync())!.LastRuns).Error);
    }

    [Fact]
    public async Task A_follower_that_never_waits_can_use_a_new_type()
    {
        await using var old = await new Replica("old", _store, _ => { }).LeadAsync();
        await using var followers = await ConnectAsync();
        await using var follower = await Create("follower", followers).StartAsync();
        await using var migrators = await ConnectAsync();
        await using var migrator = Create("migrator", migrators);

        await migrator.WaitForAsync();

        await UntilUsableAsync(followers);
    }

    [Fact]
    public async Task A_starting_follower_can_use_a_type_that_is_created_again_in_a_restored_database()
    {
        await using var migrators = await ConnectAsync();
        await using var migrator = await CreateWithoutVersion("migrator", migrators).LeadAsync();
        await migrator.WaitForAsync();
        await postgres.QueryAsync("DROP TYPE size", _database);
        await using var followers = await ConnectAsync();
        await using var follower = await CreateWithoutVersion("follower", followers).StartAsync();
        await follower.Node.Work.Workload.Migrator!.Migrated.WaitAsync(TimeSpan.FromMinutes(1));

        await migrator.Node.RunJobAsync("migrations");

        await UntilUsableAsync(followers);
    }

    [Fact]
    public async Task A_reload_that_fails_holds_nothing_back_and_is_retried()
    {
        await using var migrators = await ConnectAsync();
        await using var waiters = await ConnectAsync();
        await using var migrator = Create("migrator", migrators);
        await using var waiter = Create("waiter", waiters);
        await migrator.WaitForAsync();
        await postgres.QueryAsync($"ALTER DATABASE {_database} ALLOW_CONNECTIONS false");
        waiters.Clear();

        await waiter.WaitForAsync();
        await waiter.UntilLoggedAsync("types could not be reloaded");
        // The server's message quotes the database's name, which a mistyped connection string can give a password.
        var warning = Assert.Single(waiter.Log, line => line.Contains("not be reloaded", StringComparison.Ordinal));
        Assert.DoesNotContain(_database, warning, StringComparison.Ordinal);
        Assert.Contains("55000", warning, StringComparison.Ordinal);
        await postgres.QueryAsync($"ALTER DATABASE {_database} ALLOW_CONNECTIONS true");

        await UntilUsableAsync(waiters);
    }

    private static Task UntilUsableAsync(NpgsqlDataSource source) => Wait.UntilAsync(
        async () => await Record.ExceptionAsync(() => ReadAsync(source)) is null, "the type is usable");

    private static async Task<Size> ReadAsync(NpgsqlDataSource source)
    {
        await using var command = source.CreateCommand("SELECT 'small'::size");
        return (Size)(await command.ExecuteScalarAsync())!;
    }

    private async Task<NpgsqlDataSource> ConnectAsync(string hosts = "127.0.0.1")
    {
        var builder = new NpgsqlDataSourceBuilder($"{postgres.ConnectionString};Host={hosts};Database={_database}");
        var source = builder.MapEnum<Size>("size").Build();
        await using var connection = await source.OpenConnectionAsync();
        return source;
    }

    /// <summary>Run again repeats only a step without a version.</summary>
    private Replica CreateWithoutVersion(string node, NpgsqlDataSource source) => new(node, _store, election => election
        .ListenFirst()
        .AddMigrations<IServiceProvider>((_, _) => postgres.QueryAsync("CREATE TYPE size AS ENUM ('small')", _database))
        .Services.AddSingleton(source));

    private Replica Create(string node, NpgsqlDataSource source, string registration = "data source") =>
        new(node, _store, election =>
        {
            election.ListenFirst().AddMigrations<IServiceProvider>(
                (_, _) => postgres.QueryAsync("CREATE TYPE size AS ENUM ('small')", _database), "1", name: "type");
            if (registration == "context")
            {
                election.Services.AddDbContext<ShopContext>(
                    options => ShopHost.AllowManyProviders(options).UseNpgsql(source));
                election.AddMigrations<ShopContext>((_, _) => ReadAsync(source), version: "1");
                return;
            }

            election.Services.AddKeyedSingleton(registration == "data source" ? null : "shop", source);
            election.AddMigrations<IServiceProvider>((_, _) => ReadAsync(source), "1", name: "read");
        });
}
