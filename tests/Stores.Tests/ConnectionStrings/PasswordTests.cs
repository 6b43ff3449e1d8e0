using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using StackExchange.Redis;

namespace AspireElection.Tests.ConnectionStrings;

/// <summary>
/// Passes connection strings, as people paste and mistype them, to each way of naming a server. In them, SECRET is a
/// password, PORT refuses connections, and LIVE is the port of a PostgreSQL server.
/// </summary>
[Collection(ExclusiveMachine.Name)]
public sealed class PasswordTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Name = ObservedApplication.ConnectionName;

    /// <summary>The end of this password could be a second server, so the client tries to resolve it.</summary>
    private const string PasswordWithComma = "127.0.0.1:PORT,connectTimeout=200,password=a,SECRET.invalid";

    private static readonly Texts s_redis = new(
        Native: ["127.0.0.1:PORT,password=SECRET"],
        Converted: ["redis://default:SECRET@127.0.0.1:PORT"],
        Mistyped:
        [
            "rediss://:SECRET@127.0.0.1:PORT/0?family=6",
            "redis://default:1#SECRET@127.0.0.1:PORT",
            "\"redis://default:SECRET@127.0.0.1:PORT\"",
            "SECRET@127.0.0.1:PORT",
            "127.0.0.1:PORT:SECRET",
            "127.0.0.1:PORT,password SECRET",
            "127.0.0.1:PORT,ssl=true;password=SECRET",
            "127.0.0.1:PORT,name=shop;password=SECRET",
            "127.0.0.1:PORT,password=a,SECRET=",
            "!missing.sock;password=SECRET",
            PasswordWithComma,
        ]);

    private static readonly Texts s_postgres = new(
        Native:
        [
            "Host=127.0.0.1:PORT;Username=u;Password=SECRET",
            "Host=127.0.0.1:PORT;Username=u;Password=SECRET;Persist Security Info=true",
        ],
        Converted:
        [
            "postgres://u:SECRET@127.0.0.1:PORT/d?sslmode=require",
            "postgres://u:SECRET@127.0.0.1:PORT,localhost:PORT/d?target_session_attrs=read-write",
            "postgres://u@127.0.0.1:PORT/d?sslpassword=SECRET",
            "host=127.0.0.1 port=PORT user=u password=SECRET",
        ],
        Mistyped:
        [
            "postgres://u@127.0.0.1:PORT/d&password=SECRET",
            "postgres://u@127.0.0.1:PORT/d?password=a&SECRET=b",
            "\"postgres://u:SECRET@127.0.0.1:PORT/d?sslmode=require\"",
            "jdbc:postgresql://127.0.0.1:PORT/d?user=u&password=SECRET",
            "host=127.0.0.1 port=PORT password=SECRET colour=red",
            "Host=127.0.0.1:PORT:shop:u:SECRET",
            "Host=127.0.0.1:LIVE;Password=wrong;Username=u:SECRET",
            "Host=u:SECRET@127.0.0.1;Port=PORT",
            "Host=127.0.0.1:PORT,Username=u,Password=SECRET",
            "Host=127.0.0.1:PORT;Password=a;SECRET;Username=u",
            "Host=127.0.0.1:LIVE;Password=wrong;Username=u Password=SECRET",
        ]);

    private static readonly Texts s_etcd = new(
        Native: ["http://127.0.0.1:PORT;Username=u;Password=SECRET"],
        Converted: [],
        Mistyped:
        [
            "http://u:SECRET@127.0.0.1:PORT",
            "http://127.0.0.1:PORT,Username=u,Password=SECRET",
            "http://127.0.0.1:PORT;Username=u;Password=a;SECRET",
            "https://127.0.0.1:PORT;CaFile=ca.pem,Password=SECRET",
        ]);

    private static readonly Texts s_blob = new(
        Native: ["AccountName=shop;AccountKey=SECRET;BlobEndpoint=http://127.0.0.1:PORT/shop"],
        Converted: ["http://127.0.0.1:PORT/shop?sv=2024-01-01&sig=SECRET"],
        Mistyped:
        [
            "BlobEndpoint=http://127.0.0.1:PORT/shop,AccountKey=SECRET",
            "http://127.0.0.1:PORT/shop&sig=SECRET",
            "\"http://127.0.0.1:PORT/shop?sig=SECRET\"",
        ]);

    private static readonly Dictionary<string, Way> s_ways = new()
    {
        ["Redis by name"] = new(s_redis, (election, _) => election.UseRedis(Name)),
        ["Redis with the string as its name"] =
            new(s_redis.AsMistyped(), (election, text) => election.UseRedis(text)),
        ["Redis by options"] = new(s_redis, (election, text) => election.UseRedis(o => o.ConnectionString = text)),
        ["Redis client"] = new(
            s_redis, (election, text) => AddRedisClient(election, text).UseRedis(), HasOwnClient: true),
        ["Redis client that keeps reconnecting"] = new(
            s_redis,
            (election, text) => AddRedisClient(election, $"{text},abortConnect=false").UseRedis(),
            HasOwnClient: true),
        ["cache by name"] = new(s_redis, (election, _) => AddCache(election, Name), Job: "catalog"),
        ["cache on a client"] = new(
            s_redis,
            (election, text) => AddCache(AddRedisClient(election, $"{text},abortConnect=false"), null),
            Job: "catalog",
            HasOwnClient: true),
        ["PostgreSQL by name"] = new(s_postgres, (election, _) => election.UsePostgres(Name)),
        ["PostgreSQL with the string as its name"] =
            new(s_postgres.AsMistyped(), (election, text) => election.UsePostgres(text)),
        ["PostgreSQL by options"] =
            new(s_postgres, (election, text) => election.UsePostgres(o => o.ConnectionString = text)),
        ["PostgreSQL constructor"] =
            new(s_postgres, (election, text) => election.UseStore(_ => new PostgresStore(text, BootClock.Instance))),
        ["PostgreSQL data source"] =
            new(s_postgres, (election, text) => AddDataSource(election, text).UsePostgres(), HasOwnClient: true),
        ["SQL files"] = new(s_postgres, AddSqlFiles, Job: "migrations", HasOwnClient: true),
        ["SQL"] = new(
            s_postgres, (election, text) => election.UseSql(_ => new NpgsqlConnection(text)), HasOwnClient: true),
        ["EF Core"] = new(s_postgres, UseContext, HasOwnClient: true),
        ["EF Core migrations"] = new(s_postgres, AddMigrations, Job: "migrations", HasOwnClient: true),
        ["etcd by name"] = new(s_etcd, (election, _) => election.UseEtcd(Name)),
        ["etcd by address"] = new(s_etcd, (election, text) => election.UseEtcd(text)),
        ["etcd by options"] = new(s_etcd, (election, text) => election.UseEtcd(o => o.ConnectionString = text)),
        ["Azure Blob by name"] = new(s_blob, (election, _) => election.UseAzureBlob(Name)),
        ["Azure Blob with the string as its name"] =
            new(s_blob.AsMistyped(), (election, text) => election.UseAzureBlob(text)),
        ["Azure Blob by options"] =
            new(s_blob, (election, text) => election.UseAzureBlob(o => o.ConnectionString = text)),
    };

    public static TheoryData<string> Ways => [.. s_ways.Keys];

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task No_output_of_an_application_shows_the_password(string way)
    {
        var leaks = await Task.WhenAll(s_ways[way].Texts.All.Select(text => FindLeakAsync(s_ways[way], text)));

        Assert.True(leaks.All(leak => leak is null), string.Join('\n', leaks.OfType<string>()));
    }

    [Fact]
    public async Task A_password_that_a_job_puts_into_its_error_is_found()
    {
        var leaking = new Way(
            s_redis,
            (election, text) => election.UseInProcess()
                .AddLeaderJob("leak", JobSchedule.Once("1"), (_, _) => Task.FromException(new IOException(text))),
            Job: "leak");

        Assert.NotNull(await FindLeakAsync(leaking, s_redis.Native[0]));
    }

    [Theory]
    [InlineData("Redis by name", "127.0.0.1:PORT,colour=red", true, "ConnectionStrings:server", "redis://user:")]
    [InlineData("Redis by name", "a@127.0.0.1:PORT", true, "ConnectionStrings:server", "redis://user:")]
    [InlineData("Redis by options", "a@127.0.0.1:PORT", false, "Options.ConnectionString", "redis://user:")]
    [InlineData("Redis by options", "\"127.0.0.1:PORT", true, "Options.ConnectionString", "redis://user:")]
    [InlineData("PostgreSQL by name", "Colour=red", false, "ConnectionStrings:server", "postgres://user:")]
    [InlineData("PostgreSQL by name", "host=a colour=red", true, "ConnectionStrings:server", "postgres://user:")]
    [InlineData("PostgreSQL by options", "host=a colour=red", true, "Options.ConnectionString", "postgres://user:")]
    [InlineData("etcd by name", "127.0.0.1:PORT", false, "ConnectionStrings:server", "http://host:2379")]
    [InlineData("Azure Blob by name", "Colour=red", false, "ConnectionStrings:server", "AccountKey=…")]
    public async Task The_error_for_an_unusable_string_names_the_setting_and_the_formats(
        string way, string template, bool starts, string setting, string format)
    {
        var application = await RunAsync(s_ways[way], template, secret: "");

        Assert.Equal(starts, application.HasStarted);
        Assert.Contains(setting, application.Error);
        Assert.Contains(format, application.Error);
    }

    private async Task<string?> FindLeakAsync(Way way, string template)
    {
        var secret = Guid.NewGuid().ToString("N");
        var application = await RunAsync(way, template, secret);
        Assert.True(application.HasStarted || !way.Accepts(template), $"{template} fails: {application.Error}");

        var leaks = application.Output.Where(line => line.Contains(secret, StringComparison.OrdinalIgnoreCase));
        if (way.HasOwnClient || template == PasswordWithComma)
            leaks = leaks.Where(line => !IsMetricOfClient(line));

        return leaks.MinBy(line => line.Length) is { } leak ? $"{template} in {leak}" : null;
    }

    private async Task<ObservedApplication> RunAsync(Way way, string template, string secret)
    {
        using var refusing = new RefusingPort();
        var text = template.Replace("SECRET", secret, StringComparison.Ordinal)
            .Replace("PORT", $"{refusing.Port}", StringComparison.Ordinal)
            .Replace("LIVE", $"{server.Port}", StringComparison.Ordinal);
        return await ObservedApplication.RunAsync(text, election => way.Register(election, text), way.Job);
    }

    private static bool IsMetricOfClient(string line) =>
        line.Split(':')[0] is "metric Npgsql" or "metric System.Net.NameResolution";

    private static ElectionBuilder AddRedisClient(ElectionBuilder election, string text)
    {
        election.Services.AddSingleton<IConnectionMultiplexer>(
            _ => ConnectionMultiplexer.Connect($"{text},connectTimeout=200,asyncTimeout=200"));
        return election;
    }

    private static ElectionBuilder AddDataSource(ElectionBuilder election, string text)
    {
        election.Services.AddSingleton(_ => NpgsqlDataSource.Create(text));
        return election;
    }

    private static void AddCache(ElectionBuilder election, string? connectionName) =>
        election.UseInProcess().AddCacheWarming(
            "catalog",
            TimeSpan.FromMinutes(1),
            (_, _) => Task.FromResult("value"),
            o => o.ConnectionName = connectionName);

    private static void AddSqlFiles(ElectionBuilder election, string text) =>
        AddDataSource(election, text).UseInProcess().AddSqlMigrations(_ => Array.Empty<SqlMigration>());

    private static void UseContext(ElectionBuilder election, string text)
    {
        election.Services.AddDbContext<DbContext>(options => options.UseNpgsql(text));
        election.UseDbContext<DbContext>();
    }

    private static void AddMigrations(ElectionBuilder election, string text)
    {
        // EF Core's own log names the server.
        election.Services.AddDbContext<ShopContext>(
            options => options.UseNpgsql(text).UseLoggerFactory(NullLoggerFactory.Instance));
        election.UseInProcess().AddMigrations<ShopContext>();
    }

    /// <param name="Native">Valid strings in the client's format.</param>
    /// <param name="Converted">Valid strings in the formats that only the library reads.</param>
    /// <param name="Mistyped">Strings that may fail the start.</param>
    private sealed record Texts(string[] Native, string[] Converted, string[] Mistyped)
    {
        public string[] All => [.. Native, .. Converted, .. Mistyped];

        public Texts AsMistyped() => new([], [], All);
    }

    /// <param name="Texts">The connection strings to try.</param>
    /// <param name="Register">Names the server.</param>
    /// <param name="Job">The job that uses the server, or null if the election does.</param>
    /// <param name="HasOwnClient">Whether the application creates the client, and so decides what it reports.</param>
    private sealed record Way(
        Texts Texts, Action<ElectionBuilder, string> Register, string? Job = null, bool HasOwnClient = false)
    {
        public bool Accepts(string template) =>
            Texts.Native.Contains(template) || (!HasOwnClient && Texts.Converted.Contains(template));
    }
}
