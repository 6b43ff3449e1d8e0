using Aspire.Hosting;
using Aspire.Hosting.Testing;
using Xunit;

namespace ExistingAppHost.Tests;

public sealed class ShopTests
{
    [Fact]
    public async Task The_cleanup_runs_on_the_successor_of_a_leader_that_resigns()
    {
        var token = TestContext.Current.CancellationToken;
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.ExistingAppHost>(token);
        await using var app = await builder.BuildAsync(token);
        await app.StartAsync(token);

        // Each of these calls waits for at most five minutes. Its exception then names a failing migration's error.
        var leader = await app.WaitForLeaderAsync("shop", token);
        var successor = await app.ResignLeaderAsync("shop", token);
        var run = await app.RunJobAsync("shop", "cleanup", token);

        Assert.NotEqual(leader, successor);
        Assert.True(run.Succeeded, run.Error);
        Assert.Equal(successor, run.Replica);
    }
}
