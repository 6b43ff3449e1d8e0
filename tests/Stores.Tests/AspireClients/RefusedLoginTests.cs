using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Etcd;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MySqlConnector;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Tests.AspireClients;

/// <summary>A node with a job and partitions logs in as a user that the server does not know yet.</summary>
public sealed class RefusedLoginTests(PostgresServer postgres, RedisServer redis, MariaDbServer mariaDb)
    : IClassFixture<PostgresServer>, IClassFixture<RedisServer>, IClassFixture<MariaDbServer>
{
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(20);

    private readonly string _user = $"u{Guid.NewGuid():N}"[..16];

    [Fact]
    public Task Postgres_sees_at_most_one_login_per_retry_period() => CheckAsync(
        postgres,
        port => $"Host=127.0.0.1;Port={port};Database=postgres;Username={_user};Password=secret",
        election => election.UsePostgres("store"),
        () => postgres.QueryAsync($"CREATE USER {_user} SUPERUSER PASSWORD 'secret'"));

    [Fact]
    public Task Redis_sees_at_most_one_login_per_retry_period() => CheckAsync(
        redis,
        port => $"127.0.0.1:{port},user={_user},password=secret",
        election => election.UseRedis("store"),
        async () =>
        {
            await using var admin = await ConnectionMultiplexer.ConnectAsync(redis.AdminConnectionString);
            await admin.GetDatabase().ExecuteAsync("ACL", "SETUSER", _user, "on", ">secret", "~*", "&*", "+@all");
        });

    [Fact]
    public Task MariaDb_sees_at_most_one_login_per_retry_period() => CheckAsync(
        mariaDb,
        port => $"{mariaDb.ConnectionString};Port={port};User ID={_user};Password=secret;SslMode=None",
        election => election.UseSql(services =>
            new MySqlConnection(services.GetRequiredService<IConfiguration>().GetConnectionString("store"))),
        () => mariaDb.QueryAsync($"GRANT ALL ON *.* TO {_user} IDENTIFIED BY 'secret'"));

    [Fact]
    public async Task Etcd_sees_at_most_one_login_per_retry_period()
    {
        await using var etcd = new EtcdServer();
        await etcd.StartAsync();
        using var admin = EtcdTests.CreateClient($"{etcd.ConnectionString};Username=root;Password=secret");
        await CreateUserAsync("root");
        await EtcdHelpers.SendAsync(admin, (c, options) => c.Users.AuthEnableAsync(new(), options));

        await CheckAsync(
            etcd,
            port => $"http://127.0.0.1:{port};Username={_user};Password=secret",
            election => election.UseEtcd("store"),
            () => CreateUserAsync(_user));

        async Task CreateUserAsync(string name)
        {
            await EtcdHelpers.SendAsync(
                admin, (c, options) => c.Users.UserAddAsync(new() { Name = name, Password = "secret" }, options));
            await EtcdHelpers.SendAsync(
                admin, (c, options) => c.Users.UserGrantRoleAsync(new() { User = name, Role = "root" }, options));
        }
    }

    [Fact]
    public async Task A_Postgres_leader_keeps_writing_through_its_pool_after_its_password_has_changed()
    {
        await postgres.QueryAsync($"CREATE USER {_user} SUPERUSER PASSWORD 'old'");
        await using var source = NpgsqlDataSource.Create($"{postgres.ConnectionString};Username={_user};Password=old");
        await using var store = new PostgresStore(source, BootClock.Instance);
        var grant = await store.AcquireAsync(new(_user, new("one", "1"), TimeSpan.FromMinutes(1)), default);
        await store.WriteAsync(grant.Term, "key", "before", default);

        await postgres.QueryAsync($"ALTER USER {_user} PASSWORD 'new'");
        for (var attempt = 0; attempt < 3; attempt++)
        {
            await Assert.ThrowsAsync<StoreUnavailableException>(() => store
                .AcquireAsync(new(_user, new("two", "2"), TimeSpan.FromMinutes(2)), default).AsTask()
                .WaitAsync(s_window));
            await store.WriteAsync(grant.Term, "key", "after", default);
        }
    }

    private async Task CheckAsync(
        RealServer server, Func<int, string> connectionString, Action<ElectionBuilder> useStore, Func<Task> createUser)
    {
        await using var proxy = new CountingProxy(server.Port);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:store"] = connectionString(proxy.Port);
        var schedule = JobSchedule.Every(TimeSpan.FromSeconds(1));
        var election = builder.AddElection("shop").AddLeaderJob("report", schedule, (_, _) => Task.CompletedTask);
        // The etcd store does not run partitions.
        if (server is not EtcdServer)
            election.AddPartitionedJob("bill", schedule, 12, (_, _) => Task.CompletedTask);
        useStore(election);
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.GetElection("shop");
        await UntilAsync(() => $"{node.StoreError}".Contains("password", StringComparison.Ordinal), "it is refused");

        // The first logins of a node are concurrent, so the count starts after them.
        using var timer = new PeriodicTimer(s_window / 4);
        await timer.WaitForNextTickAsync();
        (var first, timer.Period) = (proxy.Sent(_user), s_window);
        await timer.WaitForNextTickAsync();
        var logins = proxy.Sent(_user) - first;

        TestContext.Current.TestOutputHelper?.WriteLine($"{first} logins at first, then {logins} in {s_window}");
        Assert.InRange(logins, 1, s_window / TimeSpan.FromSeconds(2));
        Assert.Contains("password", node.StoreError, StringComparison.Ordinal);
        await createUser();
        await UntilAsync(() => node.IsLeader, "the node leads");
        await host.StopAsync();

        Task UntilAsync(Func<bool> condition, string what) =>
            Wait.UntilAsync(condition, what, () => $"{node.StoreError}", TimeSpan.FromMinutes(1));
    }
}
