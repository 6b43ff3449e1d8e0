using AspireElection.DemoPlumbing;
using AspireElection.Hosting;
using AspireElection.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Workers;

/// <summary>Tests how the worker's flags and variables reach its host.</summary>
public sealed class SettingsTests
{
    private const string Quorum =
        "--store quorum --peers a=http://127.0.0.1:7101,b=http://127.0.0.1:7102,c=http://peer-c:7103";

    [Theory]
    [InlineData("", "file")]
    [InlineData("ConnectionStrings__redis=localhost:6379", "redis")]
    [InlineData("ConnectionStrings__postgres=Host=localhost;Username=u", "postgres")]
    [InlineData("DATABASE_URL=postgres://u@localhost/db", "postgres")]
    public void A_single_connection_string_selects_its_store(string variable, string store) =>
        Assert.Equal(store, Read("", variable)["ELECTION_STORE"]);

    [Fact]
    public void The_database_URL_is_converted_for_Npgsql() => Assert.Equal(
        "p@ss", new Npgsql.NpgsqlConnectionStringBuilder(
            Read("", "DATABASE_URL=postgres://u:p%40ss@localhost/db").GetConnectionString("postgres")).Password);

    [Fact]
    public void A_Redis_URL_is_converted_for_the_client() => Assert.Equal(
        "p@ss", StackExchange.Redis.ConfigurationOptions.Parse(
            Read("", "ConnectionStrings__redis=redis://:p%40ss@localhost").GetConnectionString("redis")!).Password);

    [Theory]
    [InlineData("--priority 3", "NODE_PRIORITY=2 AspireElection__Priority=1", 3)]
    [InlineData("", "NODE_PRIORITY=2 AspireElection__Priority=1", 2)]
    [InlineData("", "AspireElection__Priority=1", 1)]
    [InlineData("--priority -5", "", -5)]
    public async Task A_flag_overrides_its_variable_which_overrides_the_option(
        string flags, string variables, int priority)
    {
        await using var app = TestWorker.Build(ToArguments($"--store memory {flags}", variables));

        Assert.Equal(priority, app.GetElection("leader-election-demo").Priority);
    }

    [Fact]
    public async Task Each_alias_sets_its_option()
    {
        await using var app = TestWorker.Build(ToArguments(
            "--store memory --lock-name shop --node-id n7 --lease-duration 1m --renew-period 2s --margin 3s " +
            "--drain-limit 5s --retry-period 6s --node-timeout 70s --observer true --replace-dead false",
            ""));

        var options = app.Services.GetRequiredService<IOptionsMonitor<ElectionOptions>>().Get("shop");
        TimeSpan?[] durations =
        [
            options.LeaseDuration, options.RenewPeriod, options.Margin, options.DrainLimit, options.RetryPeriod,
            options.NodeTimeout,
        ];
        Assert.Equal([60, 2, 3, 5, 6, 70], durations.Select(duration => (int)duration!.Value.TotalSeconds));
        Assert.Equal(("n7", true, false), (options.NodeId, options.Observer, options.FailoverOnProcessExit));
    }

    [Theory]
    [InlineData("", "", "http://127.0.0.1:0")]
    [InlineData("--port 81", "", "http://127.0.0.1:81")]
    [InlineData("--urls http://+:81", "", "http://+:81")]
    [InlineData("--urls http://localhost:0", "", "http://127.0.0.1:0")]
    [InlineData("--port 81", "ASPNETCORE_URLS=http://127.0.0.1:82 ASPNETCORE_HTTP_PORTS=none", "http://127.0.0.1:81")]
    [InlineData("", "ASPNETCORE_URLS=http://[::1]:82 ASPNETCORE_HTTP_PORTS=83 PORT=tcp://h:1", "http://[::1]:82")]
    [InlineData("", "ASPNETCORE_HTTP_PORTS=8080;8081 PORT=83", "http://*:8080;http://*:8081")]
    [InlineData("", "PORT=83", "http://127.0.0.1:83")]
    [InlineData($"{Quorum} --node-id b", "", "http://127.0.0.1:7102")]
    [InlineData($"{Quorum} --node-id b --urls http://+:7102", "", "http://+:7102")]
    [InlineData($"{Quorum} --node-id c", "ASPNETCORE_HTTP_PORTS=8080", "http://*:7103")]
    [InlineData(
        Quorum,
        "ELECTION_APPHOST_REPLICA=a ASPNETCORE_URLS=http://localhost:82",
        "http://localhost:82;http://127.0.0.1:7101")]
    public void The_listening_addresses_follow_the_documented_precedence(string flags, string variables, string urls) =>
        Assert.Equal(urls, Read(flags, variables)["urls"]);

    [Fact]
    public void Help_lists_every_setting() => Assert.All(Setting.OfWorker, setting => Assert.Contains(
        setting.Flag is null ? setting.Variable : $"{setting.Flag} <{setting.Variable}>",
        CommandLine.Worker.Help,
        StringComparison.Ordinal));

    [Theory]
    [InlineData("--lock-dir @locks", "@locks")]
    [InlineData("--lock-dir /h", "/h")]
    [InlineData("--lock-dir=--locks", "--locks")]
    [InlineData("--lock-dir=a=b", "a=b")]
    public void A_value_is_taken_literally(string flags, string folder) =>
        Assert.Equal(folder, Read(flags, "")["LOCK_DIR"]);

    internal static string[] ToArguments(string flags, string variables) =>
        WorkerInProcess.ToHostArguments(flags, variables.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static ConfigurationManager Read(string flags, string variables) =>
        WebApplication.CreateBuilder(ToArguments(flags, variables)).AddWorkerSettings().Configuration;
}
