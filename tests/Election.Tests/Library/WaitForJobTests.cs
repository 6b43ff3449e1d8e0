using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Library;

/// <summary>Hosts that wait for their migrations before they serve.</summary>
public sealed class WaitForJobTests
{
    [Fact]
    public async Task In_a_rolling_update_the_leader_of_the_version_before_makes_way()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var store = new InProcessStore();
        using var old = Build(store, "old", "v1");
        await old.StartAsync(limit.Token);
        await old.GetElection("shop").WaitForJobAsync("migrations", limit.Token);
        Assert.True(old.GetElection("shop").IsLeader);

        // The old one goes on serving until the new one is ready.
        using var next = Build(store, "next", "v2");
        var node = next.GetElection("shop");
        await node.WaitForJobAsync("migrations", limit.Token);
        Assert.True(node.IsLeader);
        Assert.Equal(0, node.Priority);
        await next.StartAsync(limit.Token);
        await next.StopAsync(limit.Token);
        await old.StopAsync(limit.Token);
    }

    private static IHost Build(InProcessStore store, string node, string version)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped<object>();
        builder.AddElection("shop", o => (o.NodeId, o.LeaseDuration, o.Rehearses) = (node, TimeSpan.FromSeconds(3), false))
            .UseStore(store)
            .AddMigrations<object>((_, _) => Task.CompletedTask, version);
        return builder.Build();
    }
}
