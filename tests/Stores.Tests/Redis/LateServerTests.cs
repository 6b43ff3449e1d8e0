using AspireElection.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// A host starts before its Redis server, with a default client that throws while the server is unavailable.
/// </summary>
public sealed class LateServerTests
{
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(60);

    [Fact, AlsoTimed]
    public async Task A_host_starts_without_its_server_and_leads_once_the_server_is_available()
    {
        await using var server = new RedisServer();
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddSingleton<IConnectionMultiplexer>(_ =>
            ConnectionMultiplexer.Connect(server.ConnectionString));
        builder.AddElection("late", options => (options.NodeId, options.LeaseDuration) = ("node-1", TestLeases.Short))
            .UseRedis();
        using var host = builder.Build();
        await host.StartAsync().WaitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(5)));
        var candidate = host.Services.GetRequiredKeyedService<Candidate>("late");
        Assert.False(candidate.IsLeader);
        await server.StartAsync();
        await using (await candidate.CampaignAsync().WaitAsync(TestTimeout))
            Assert.True(candidate.IsLeader);
        await host.StopAsync();
    }

    [Fact]
    public void A_host_without_a_registered_client_throws_an_error_that_explains_the_fix()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.AddElection("late", options => options.NodeId = "node-1").UseRedis();
        using var host = builder.Build();
        var missing = Assert.Throws<InvalidOperationException>(() => host.Services.GetRequiredService<Elections>());
        Assert.Equal(
            "Election 'late': the host has no IConnectionMultiplexer; register one, " +
            "or pass it or the name of a connection string to UseRedis, or set RedisStoreOptions.ConnectionString.",
            missing.Message);
    }
}
