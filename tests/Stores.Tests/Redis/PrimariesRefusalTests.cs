using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>Tests connection strings with several addresses.</summary>
public sealed class PrimariesRefusalTests : RefusalTests
{
    private const string Reason = "has 2 independent primaries";

    [Fact]
    public async Task Two_primaries_fail_the_start_and_are_refused_by_the_fence()
    {
        var first = await StartAsync(new ConfiguredRedis());
        var second = await StartAsync(new ValkeyServer());
        var both = $"{first.Address},{second.Address}";
        var database = (await ConnectAsync(both)).GetDatabase();

        var error = await RefusalOfStartAsync(both);

        Assert.StartsWith($"redis {first.Address}, {second.Address} {Reason}", error, StringComparison.Ordinal);
        Assert.Contains("connection string", error, StringComparison.Ordinal);
        Assert.Equal(error, await RefusalOfAsync(() => RedisFence.SetAsync(database, AnyTerm, "report", "1")));
    }

    [Fact]
    public async Task A_leader_steps_down_when_a_second_primary_appears_and_leads_again_once_that_is_a_replica()
    {
        var first = await StartAsync(new ConfiguredRedis());
        var second = new ConfiguredRedis();
        var host = await CreateHostAsync($"{first.Address},{second.Address},connectTimeout=1000");
        await host.StartAsync();
        await UntilLeadingAsync(host);

        await StartAsync(second);

        await UntilRefusedAsync(host, Reason);
        await Until(() => host.GetElection(Election).Leadership is null, "the leader steps down");
        await second.SendAsync($"REPLICAOF 127.0.0.1 {first.Port}");
        await UntilLeadingAsync(host);
    }

    [Theory]
    [InlineData("")]
    [InlineData("replica-serve-stale-data no")]
    public async Task A_primary_with_its_replicas_is_accepted(string replicaConfiguration)
    {
        var primary = await StartAsync(new ConfiguredRedis("repl-diskless-sync-delay 0"));
        var replica = $"{replicaConfiguration}\nreplicaof 127.0.0.1 {primary.Port}";
        var first = await StartAsync(new ConfiguredRedis(replica));
        var second = await StartAsync(new ConfiguredRedis(replica));

        await AssertLeadsAndFencesAsync($"{first.Address},{primary.Address},{second.Address}");
    }

    [Fact]
    public async Task A_replica_that_stops_responding_does_not_prevent_an_election()
    {
        var primary = await StartAsync(new ConfiguredRedis());
        var replica = await StartAsync(new ConfiguredRedis($"replicaof 127.0.0.1 {primary.Port}"));
        var route = DisposeAfterTest(new TcpProxy(replica.Port));
        var store = await StoreAsync($"{primary.Address},127.0.0.1:{route.Port},asyncTimeout=600000");
        route.BlackHole();

        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Theory]
    [InlineData("redis")]
    [InlineData("redis without INFO")]
    [InlineData("garnet")]
    public async Task Two_addresses_of_one_server_are_accepted(string product)
    {
        var server = await StartAsync<RespServer>(product switch
        {
            "redis" => new ConfiguredRedis(),
            "garnet" => new GarnetServer(),
            _ => new ConfiguredRedis("rename-command INFO \"\""),
        });
        var alias = DisposeAfterTest(new TcpProxy(server.Port));

        await AssertLeadsAndFencesAsync($"{server.Address},127.0.0.1:{alias.Port}");
    }

    [Fact]
    public async Task The_old_and_the_new_primary_of_a_Sentinel_failover_are_accepted()
    {
        var redis = DisposeAfterTest(new SentinelDeployment());
        await redis.StartAsync();
        var host = await CreateHostAsync(redis.ConnectionString);
        await redis.FailOverAsync();

        await host.StartAsync();

        await UntilLeadingAsync(host);
    }
}
