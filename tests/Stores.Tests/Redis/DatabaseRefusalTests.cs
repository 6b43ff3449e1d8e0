using AspireElection.Caching;
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Redis;

/// <summary>Tests a database number that the server lacks, for which the client silently uses database 0.</summary>
public sealed class DatabaseRefusalTests : RefusalTests
{
    private const string HiddenSingleDatabase = "databases 1\nrename-command CONFIG \"\"";
    private const string Reason = "did not select database 1";

    [Theory]
    [InlineData(HiddenSingleDatabase, "")]
    [InlineData("databases 1", "")]
    [InlineData("user app on >a-secret ~* &* +@all -select", ",user=app,password=a-secret")]
    public async Task A_database_that_the_server_does_not_select_fails_the_start(string configuration, string login)
    {
        var server = await StartAsync(new ConfiguredRedis(configuration));

        var error = await RefusalOfStartAsync($"{server.Address},defaultDatabase=1{login}");

        Assert.StartsWith($"redis {server.Address} {Reason}", error, StringComparison.Ordinal);
        Assert.Contains("defaultDatabase", error, StringComparison.Ordinal);
        Assert.DoesNotContain("a-secret", error, StringComparison.Ordinal);
        await AssertEmptyAsync(server);
    }

    [Fact]
    public async Task A_wait_for_a_job_before_the_start_fails_too()
    {
        var server = await StartAsync(new ConfiguredRedis(HiddenSingleDatabase));
        var host = await CreateHostAsync(
            $"{server.Address},defaultDatabase=1",
            election => election.UseRedis().AddLeaderJob("seed", JobSchedule.Once("1"), (_, _) => Task.CompletedTask));

        var error = await RefusalOfAsync(() => host.GetElection(Election).WaitForJobAsync("seed"));

        Assert.Contains(Reason, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_that_started_before_the_server_reports_the_refusal_and_writes_nothing()
    {
        var server = new ConfiguredRedis(HiddenSingleDatabase);
        var host = CreateHost(election =>
            election.UseRedis(options => options.ConnectionString = $"{server.Address},defaultDatabase=1"));
        await host.StartAsync().WaitAsync(WaitTimeout);

        await StartAsync(server);

        await UntilRefusedAsync(host, Reason);
        await host.StopAsync();
        await AssertEmptyAsync(server);
    }

    [Fact]
    public async Task A_server_that_loses_the_database_in_a_restart_is_refused()
    {
        var server = await StartAsync(new ConfiguredRedis("save \"\"\nrename-command CONFIG \"\""));
        var host = await CreateHostAsync($"{server.Address},defaultDatabase=1");
        await host.StartAsync();
        await UntilLeadingAsync(host);

        await server.DisposeAsync();
        server.Configuration = HiddenSingleDatabase;
        await server.StartAsync();

        await UntilRefusedAsync(host, Reason);
        Assert.StartsWith(":0", await server.SendAsync($"EXISTS {Key("seat")}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_fence_refuses_the_database_and_accepts_another_of_the_same_client()
    {
        var server = await StartAsync(new ConfiguredRedis(HiddenSingleDatabase));
        var client = await ConnectAsync(server.Address);

        var error = await RefusalOfAsync(() => RedisFence.SetAsync(client.GetDatabase(1), AnyTerm, "report", "1"));

        Assert.Contains(Reason, error, StringComparison.Ordinal);
        await AssertEmptyAsync(server);
        await RedisFence.SetAsync(client.GetDatabase(0), AnyTerm, "report", "0");
    }

    [Fact]
    public async Task A_cache_whose_election_is_elsewhere_neither_reads_database_0_nor_lets_its_host_start()
    {
        var server = await StartAsync(new ConfiguredRedis(HiddenSingleDatabase));
        var production = await CreateHostAsync(server.Address, AddCacheOnly);
        await production.StartAsync();
        await server.UntilRespondsAsync($"EXISTS {Key("cache:price")}", ":1");
        var staging = await CreateHostAsync($"{server.Address},defaultDatabase=1", election => election.UseInProcess()
            .AddCacheWarming("price", TimeSpan.FromMinutes(10), (_, _) => Task.FromResult("staging")));

        Assert.Equal("staging", await staging.Services.GetRequiredService<WarmCache<string>>().GetAsync());
        Assert.Contains(Reason, await RefusalOfAsync(() => staging.StartAsync()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("valkey")]
    [InlineData("garnet")]
    public async Task A_database_that_the_server_has_is_used(string product)
    {
        var server = await StartAsync<RespServer>(product switch
        {
            "redis" => new ConfiguredRedis("rename-command CONFIG \"\"\nrename-command INFO \"\""),
            "valkey" => new ValkeyServer(),
            _ => new GarnetServer(),
        });

        await AssertLeadsAndFencesAsync($"{server.Address},defaultDatabase=1");

        await AssertEmptyAsync(server);
    }

    [Fact]
    public async Task A_server_that_never_responds_does_not_fail_the_start()
    {
        var server = DisposeAfterTest(new RedisServer());
        await server.StartAsync();
        var host = await CreateHostAsync($"{server.ConnectionString},defaultDatabase=1,asyncTimeout=600000");
        server.Freeze();

        await host.StartAsync().WaitAsync(WaitTimeout);

        server.Continue();
        await UntilLeadingAsync(host);
    }

    private static async Task AssertEmptyAsync(RespServer server) =>
        Assert.StartsWith(":0", await server.SendAsync("DBSIZE"), StringComparison.Ordinal);
}
