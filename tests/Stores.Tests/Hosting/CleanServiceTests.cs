using AspireElection.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Tests.Hosting;

/// <summary>Services that use a client once and return. The client's pool outlives them, and is no leftover.</summary>
public sealed class CleanServiceTests(PostgresServer postgres, RedisServer redis)
    : IClassFixture<PostgresServer>, IClassFixture<RedisServer>
{
    private int _runs;

    public static TheoryData<bool> IsInjected => [true, false];

    [Theory, MemberData(nameof(IsInjected))]
    public async Task A_service_that_has_used_HttpClient_restarts_in_place(bool isInjected)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.MapGet("/", () => "prices");
        await server.StartAsync();

        await AssertRestartsAsync<HttpClient>(
            isInjected, services => services.AddHttpClient(), client => client.GetStringAsync(server.Urls.Single()));
    }

    [Theory, MemberData(nameof(IsInjected))]
    public Task A_service_that_has_used_Npgsql_restarts_in_place(bool isInjected) =>
        AssertRestartsAsync<NpgsqlDataSource>(
            isInjected,
            services => services.AddSingleton(_ => NpgsqlDataSource.Create(postgres.ConnectionString)),
            async source =>
            {
                await using var command = source.CreateCommand("SELECT 1");
                await command.ExecuteScalarAsync();
            });

    [Theory, MemberData(nameof(IsInjected))]
    public Task A_service_that_has_used_a_DbContext_restarts_in_place(bool isInjected) =>
        AssertRestartsAsync<ShopContext>(isInjected, services => services.AddDbContext<ShopContext>(Use), QueryAsync);

    [Theory, MemberData(nameof(IsInjected))]
    public Task A_service_that_has_used_a_pooled_DbContext_restarts_in_place(bool isInjected) =>
        AssertRestartsAsync<ShopContext>(
            isInjected, services => services.AddDbContextPool<ShopContext>(Use), QueryAsync);

    [Theory, MemberData(nameof(IsInjected))]
    public Task A_service_that_has_used_Redis_restarts_in_place(bool isInjected) => AssertRestartsAsync<IDatabase>(
        isInjected,
        services => services
            .AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect(redis.ConnectionString))
            .AddScoped(provider => provider.GetRequiredService<IConnectionMultiplexer>().GetDatabase()),
        database => database.StringSetAsync("warm", "yes"));

    [Theory, MemberData(nameof(IsInjected))]
    public Task A_service_that_has_warmed_a_Redis_cache_restarts_in_place(bool isInjected) =>
        AssertRestartsAsync<IDistributedCache>(
            isInjected,
            services => services.AddStackExchangeRedisCache(options => options.Configuration = redis.ConnectionString),
            cache => cache.SetStringAsync("prices", "warm"));

    /// <summary>Aspire's integration registers the cache in this way.</summary>
    [Fact]
    public Task A_service_that_has_warmed_a_cache_on_the_hosts_Redis_client_restarts_in_place() =>
        AssertRestartsAsync<IDistributedCache>(
            isInjected: true,
            services => services
                .AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect(redis.ConnectionString))
                .AddStackExchangeRedisCache(_ => { })
                .AddOptions<RedisCacheOptions>()
                .Configure<IServiceProvider>((options, provider) => options.ConnectionMultiplexerFactory =
                    () => Task.FromResult(provider.GetRequiredService<IConnectionMultiplexer>())),
            cache => cache.SetStringAsync("prices", "warm"));

    [Fact]
    public Task A_service_that_needs_no_cache_runs_although_the_cache_is_not_configured() =>
        AssertRestartsAsync<TimeProvider>(
            isInjected: true,
            services => services
                .AddSingleton(TimeProvider.System)
                .AddStackExchangeRedisCache(_ => throw new InvalidOperationException("No connection string.")),
            _ => Task.CompletedTask);

    private static Task QueryAsync(ShopContext context) => context.Database.SqlQuery<int>($"SELECT 1").ToListAsync();

    /// <summary>A separate application name gives the test a pool that its service is the first to use.</summary>
    private void Use(DbContextOptionsBuilder options) =>
        options.UseNpgsql($"{postgres.ConnectionString};Application Name={GetHashCode()}");

    private async Task AssertRestartsAsync<TClient>(
        bool isInjected, Action<IServiceCollection> register, Func<TClient, Task> use)
        where TClient : notnull
    {
        using var folder = new LockFolder();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services);
        builder.Services.AddSingleton<Func<TClient, Task>>(async client =>
        {
            await use(client);
            Interlocked.Increment(ref _runs);
        });
        var election = builder.AddElection("shop").UseFile(folder.Path);
        if (isInjected)
            election.AddHostedService<Injecting<TClient>>();
        else
            election.AddHostedService<Resolving<TClient>>();

        using var host = builder.Build();
        var node = host.GetElection("shop");
        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await host.StartAsync();
        await Wait.UntilAsync(
            async () => (await node.GetJobsAsync()).Single().View.ReturnedAt is not null, "the service has returned");

        await node.ResignAsync();

        await Wait.UntilAsync(() => _runs == 2 || stopping.IsCancellationRequested, "the service runs again");
        Assert.False(stopping.IsCancellationRequested);
    }

    private sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options);

    private sealed class Injecting<TClient>(TClient client, Func<TClient, Task> use) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => use(client);
    }

    /// <summary>Creates its own scope, as a service for the generic host must. It is the client's first user.</summary>
    private sealed class Resolving<TClient>(IServiceScopeFactory scopes, Func<TClient, Task> use) : BackgroundService
        where TClient : notnull
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await using var scope = scopes.CreateAsyncScope();
            await use(scope.ServiceProvider.GetRequiredService<TClient>());
        }
    }
}
