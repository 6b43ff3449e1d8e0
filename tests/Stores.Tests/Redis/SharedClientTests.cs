using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Tests renewals that wait behind the application's requests. A blocking command delays them like a bulk write, but
/// for as long as the test needs.
/// </summary>
public sealed class SharedClientTests : RespServerTests
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(9);

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public async Task Leases_are_renewed_while_the_client_is_occupied(int count)
    {
        var server = await StartAsync(new ConfiguredRedis());
        var (client, store) = await ConnectAsync(server.Address);
        var grants = await Task.WhenAll(Enumerable.Range(0, count).Select(
            number => Acquire(store, CreateCandidacy("node-1", election: $"{Election}-{number}"))));
        await OccupyAsync(client, server);

        var answers = await Task.WhenAll(grants.Select(grant => RenewAsync(store, grant)));

        Assert.All(answers, answer => Assert.Equal(RenewAnswer.Renewed, answer));
    }

    [Fact]
    public async Task A_lease_is_renewed_on_the_Sentinel_primary_while_the_client_is_occupied()
    {
        var redis = DisposeAfterTest(new SentinelDeployment());
        await redis.StartAsync();
        var (client, store) = await ConnectAsync(redis.ConnectionString);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await OccupyAsync(client, redis.Primary);

        Assert.Equal(RenewAnswer.Renewed, await RenewAsync(store, grant));
    }

    [Fact]
    public async Task A_lost_lease_is_reported_while_the_client_is_occupied()
    {
        var server = await StartAsync(new ConfiguredRedis());
        var (client, store) = await ConnectAsync(server.Address);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await OccupyAsync(client, server);
        await server.SendAsync("FLUSHALL");

        Assert.Equal(RenewAnswer.Lost, await RenewAsync(store, grant));
    }

    [Theory, Suite(TestSuite.Timing)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_job_that_occupies_the_client_for_longer_than_the_node_timeout_runs_once(bool isPartitioned)
    {
        var server = await StartAsync(new ConfiguredRedis());
        var runs = 0;
        using var first = await StartNodeAsync("node-1");
        using var second = await StartNodeAsync("node-2");

        await first.GetElection(Election).WaitForJobAsync("import").WaitAsync(TimeSpan.FromSeconds(90));

        Assert.Equal(1, runs);

        async Task<IHost> StartNodeAsync(string node)
        {
            var (client, _) = await ConnectAsync($"{server.Address},asyncTimeout=120000");
            var builder = Host.CreateEmptyApplicationBuilder(null);
            var election = builder.AddElection(Election, options => options.NodeId = node).UseRedis(client);
            if (isPartitioned)
                election.AddPartitionedJob("import", JobSchedule.Once("1"), 1, ImportAsync);
            else
                election.AddLeaderJob("import", JobSchedule.Once("1"), ImportAsync);

            var host = builder.Build();
            await host.StartAsync();
            return host;

            async Task ImportAsync(JobContext context, CancellationToken token)
            {
                Interlocked.Increment(ref runs);
                await client.GetDatabase().ExecuteAsync("BLPOP", "nothing", 40).WaitAsync(token);
            }
        }
    }

    private static Task OccupyAsync(IConnectionMultiplexer client, RespServer server)
    {
        client.GetDatabase().Execute("BLPOP", ["nothing", 0], CommandFlags.FireAndForget);
        return server.UntilRespondsAsync("INFO clients", "blocked_clients:1");
    }

    private Task<RenewAnswer> RenewAsync(RedisStore store, Grant grant) =>
        store.RenewAsync(grant.Term, LeaseDuration, TestCancellation).AsTask();

    private async Task<(IConnectionMultiplexer Client, RedisStore Store)> ConnectAsync(string connectionString)
    {
        var client = DisposeAfterTest(await ConnectionMultiplexer.ConnectAsync(connectionString));
        return (client, DisposeAfterTest(new RedisStore(client, Clock)));
    }
}
