using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Starts of a build that has migrated, after something has happened to its database.</summary>
public sealed class StartDuringOutageTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly string _database = $"outage_{Guid.NewGuid():n}";
    private readonly InProcessStore _store = new();
    private readonly TcpProxy _proxy = new(postgres.Port);

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_replica_starts_while_its_database_refuses_connections(bool usesContext)
    {
        await StartAndStopAsync(usesContext);
        _proxy.Refuse();

        await StartAndStopAsync(usesContext);
    }

    [Theory]
    [InlineData(true, "\"__EFMigrationsHistory\"")]
    [InlineData(false, "applied_migrations")]
    public async Task A_dropped_database_is_migrated_before_the_host_starts(bool usesContext, string history)
    {
        await StartAndStopAsync(usesContext);
        await postgres.QueryAsync($"DROP DATABASE {_database} WITH (FORCE)");

        await StartAndStopAsync(usesContext);

        Assert.Equal(true, await postgres.QueryAsync($"SELECT count(*) > 0 FROM {history}", _database));
    }

    private async Task StartAndStopAsync(bool usesContext)
    {
        var address = $"{postgres.ConnectionString};Port={_proxy.Port};Database={_database};Pooling=false";
        await using var replica = new Replica("node", _store, election => _ = usesContext
            ? election.AddMigrations<ShopContext>().Services
                .AddDbContext<ShopContext>(options => ShopHost.AllowManyProviders(options).UseNpgsql(address))
            : election.AddSqlMigrations(_ => [new("1.sql", "CREATE TABLE orders (id int)")]).Services
                .AddSingleton(_ => NpgsqlDataSource.Create(address)));
        await replica.StartAsync().WaitAsync(Limit);
    }
}
