using AspireElection.Hosting;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Tests.ConnectionStrings;

/// <summary>Elects through the connection strings that hosting platforms provide.</summary>
public sealed class UrlTests(RedisServer redis, PostgresServer postgres)
    : IClassFixture<RedisServer>, IClassFixture<PostgresServer>
{
    private NpgsqlConnectionStringBuilder Database => new(postgres.ConnectionString);

    private string PostgresUrl =>
        $"postgres://{Database.Username}:{Database.Password}@127.0.0.1:{postgres.Port}/{Database.Database}";

    [Fact]
    public async Task Hosts_elect_through_a_Redis_URL_whose_password_has_a_comma()
    {
        await using var admin = await ConnectionMultiplexer.ConnectAsync(redis.AdminConnectionString);
        await admin.GetDatabase().ExecuteAsync("ACL", "SETUSER", "shop", "on", ">a,b@c", "~*", "&*", "+@all");
        var url = $"redis://shop:a%2Cb%40c@127.0.0.1:{redis.Port}/3\n";

        await TwoHosts.AssertHandoverAsync(election => election.WithConnectionString("redis", url).UseRedis("redis"));
        await TwoHosts.AssertHandoverAsync(election => election.UseRedis(options => options.ConnectionString = url));

        Assert.NotEmpty(admin.GetServers()[0].Keys(database: 3, pattern: "election:*"));
    }

    [Fact]
    public async Task Hosts_elect_through_a_PostgreSQL_URL_and_through_libpq_keywords()
    {
        var keywords = $"host=127.0.0.1 port={postgres.Port} user={Database.Username} " +
            $"password={Database.Password} dbname={Database.Database} target_session_attrs=read-write";

        await TwoHosts.AssertHandoverAsync(
            election => election.WithConnectionString("db", PostgresUrl).UsePostgres("db"));
        await TwoHosts.AssertHandoverAsync(election => election.UsePostgres(o => o.ConnectionString = keywords));
    }

    [Fact]
    public async Task Hosts_elect_through_the_valid_host_beside_a_doubtful_one()
    {
        await TwoHosts.AssertHandoverAsync(
            election => election.UseRedis(o => o.ConnectionString = $"{redis.ConnectionString},old server"));
        await TwoHosts.AssertHandoverAsync(election =>
            election.UsePostgres(o => o.ConnectionString = $"{postgres.ConnectionString};Host=old server,127.0.0.1"));
    }

    [Fact]
    public async Task A_connection_string_that_a_keyed_client_overrides_is_not_read()
    {
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        await using var source = NpgsqlDataSource.Create(postgres.ConnectionString);

        await TwoHosts.AssertHandoverAsync(election => election.WithConnectionString("redis", "colour=red")
            .UseRedis("redis").Services.AddKeyedSingleton<IConnectionMultiplexer>("redis", client));
        await TwoHosts.AssertHandoverAsync(election => election.WithConnectionString("db", "colour=red")
            .UsePostgres("db").Services.AddKeyedSingleton("db", source));
    }

    [Fact]
    public async Task A_URL_that_requires_TLS_and_names_a_root_certificate_trusts_only_that_issuer()
    {
        using var folder = new LockFolder();
        var root = Path.Combine(folder.Path, "root.pem");
        using var replaced = await postgres.EnableTlsAsync();
        using var current = await postgres.EnableTlsAsync();

        await File.WriteAllTextAsync(root, current.ExportCertificatePem());
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(ReadAsync) is null, "the issuer is trusted");
        await File.WriteAllTextAsync(root, replaced.ExportCertificatePem());
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(ReadAsync);

        Assert.Contains("the TLS handshake failed", error.Message);

        async Task ReadAsync()
        {
            var url = $"{PostgresUrl}?sslmode=require&sslrootcert={root}";
            await using var store = new PostgresStore(url, BootClock.Instance);
            await store.ReadAsync("shop", "", CancellationToken.None);
        }
    }
}
