using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Tests.AspireClients;

/// <summary>Tests a named store beside Aspire's client for the same name, which alone has the credentials.</summary>
public sealed class HostClientTests(PostgresServer postgres, RedisServer redis, GarnetServer withoutPassword)
    : IClassFixture<PostgresServer>, IClassFixture<RedisServer>, IClassFixture<GarnetServer>
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private readonly string _election = $"e{Guid.NewGuid():N}";

    [Theory]
    [InlineData("", 0, true)]
    [InlineData(",abortConnect=false", 0, true)]
    [InlineData("", 1, false)]
    [InlineData(",password=wrong", 0, false)]
    public Task Redis_uses_the_hosts_client_only_for_the_same_database_and_a_string_without_a_password(
        string settings, int database, bool leads)
    {
        _builder.Configuration["ConnectionStrings:shop_cache"] = $"127.0.0.1:{redis.Port}{settings}";
        _builder.AddRedisClient(
            "shop-cache", configureOptions: o => (o.Password, o.DefaultDatabase) = (redis.Password, database));
        _builder.AddElection(_election).UseRedis("shop-cache");
        return AssertElectionAsync(leads, usesHostClient: leads);
    }

    [Theory]
    [InlineData("", "postgres", true)]
    [InlineData("", "template1", false)]
    [InlineData(";Password=wrong", "postgres", false)]
    [InlineData(";Username=postgres", "postgres", true)]
    [InlineData(";Username=other", "postgres", false)]
    [InlineData(";Search Path=other", "postgres", false)]
    [InlineData(";Passfile=/dev/null", "postgres", false)]
    public Task Postgres_uses_the_hosts_data_source_only_for_the_same_database_and_a_string_without_a_password(
        string settings, string database, bool leads)
    {
        _builder.Configuration["ConnectionStrings:shop_db"] =
            $"Host=127.0.0.1;Port={postgres.Port};Database=postgres{settings}";
        _builder.AddNpgsqlDataSource("shop-db", configureDataSourceBuilder: source =>
        {
            var login = source.ConnectionStringBuilder;
            (login.Username, login.Password, login.Database) = ("postgres", null, database);
            (login.SearchPath, login.Passfile) = (null, null);
            source.UsePasswordProvider(_ => postgres.Password, (_, _) => new(postgres.Password));
        });
        _builder.AddElection(_election).UsePostgres("shop-db");
        return AssertElectionAsync(leads, usesHostClient: leads);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_a_password_or_a_data_source_the_error_names_the_calls_that_work(bool usesSqlStore)
    {
        var connectionString = $"Host=127.0.0.1;Port={postgres.Port};Database=postgres";
        _builder.Configuration["ConnectionStrings:db"] = connectionString;
        var election = _builder.AddElection(_election);
        _ = usesSqlStore ? election.UseSql(_ => new NpgsqlConnection(connectionString)) : election.UsePostgres("db");

        Assert.Matches("NpgsqlDataSource.*UseDbContext", await AssertElectionAsync(leads: false));
    }

    [Fact]
    public Task Redis_never_resolves_the_hosts_client_if_the_string_can_log_in()
    {
        _builder.Configuration["ConnectionStrings:cache"] = withoutPassword.Address;
        _builder.Services.AddSingleton<IConnectionMultiplexer>(_ => throw new InvalidOperationException());
        _builder.AddElection(_election).UseRedis("cache");
        return AssertElectionAsync(leads: true);
    }

    [Fact]
    public async Task Postgres_never_resolves_the_hosts_data_source_if_the_string_can_log_in()
    {
        var file = Path.GetTempFileName();
        using var delete = new Undo(() => File.Delete(file));
        await File.WriteAllTextAsync(file, $"*:*:*:*:{postgres.Password}");
        _builder.Configuration["ConnectionStrings:db"] =
            $"Host=127.0.0.1;Port={postgres.Port};Username=postgres;Passfile={file}";
        _builder.Services.AddSingleton<NpgsqlDataSource>(_ => throw new InvalidOperationException());
        _builder.AddElection(_election).UsePostgres("db");
        await AssertElectionAsync(leads: true);
    }

    /// <summary>Returns the node's error, or null if it leads.</summary>
    private async Task<string?> AssertElectionAsync(bool leads, bool usesHostClient = false)
    {
        var log = new CapturingLogger(LogLevel.Information);
        _builder.Logging.AddProvider(log);
        using var host = _builder.Build();
        await host.StartAsync();
        var node = host.GetElection(_election);
        await Wait.UntilAsync(
            () => node.IsLeader || node.StoreError?.Contains("password", StringComparison.Ordinal) == true,
            "the node leads or its login is refused",
            () => $"{node.StoreError}",
            TimeSpan.FromMinutes(1));
        Assert.True(leads == node.IsLeader, node.StoreError);
        var error = node.StoreError;
        await host.StopAsync();
        Assert.Equal(usesHostClient ? 1 : 0, log.Lines.Count(line => line.Contains("uses the application's")));
        return error;
    }
}
