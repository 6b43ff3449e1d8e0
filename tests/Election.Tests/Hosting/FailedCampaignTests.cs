using AspireElection.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Hosting;

/// <summary>A store that serves heartbeats and reads, but confirms no lease, is not available.</summary>
public sealed class FailedCampaignTests : SimulatedHostTests
{
    private static readonly TimeSpan LeaseDuration = Replica.DefaultLeaseDuration;

    private bool _confirms;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nodes_that_take_turns_with_an_unconfirmed_lease_report_one_outage(bool releases) => Run(async () =>
    {
        await using var one = await StartAsync("one", Unconfirming(releases: true));
        await Poll.UntilAsync(() => HasOutage(one), "the first campaign fails");
        // A node that keeps its unconfirmed lease reacquires it, so the other loses every race.
        await using var two = await StartAsync("two", Unconfirming(releases));
        Replica[] both = [one, two];
        await Poll.UntilAsync(() => both.All(HasOutage), "both campaigns fail");

        for (var sample = 0; sample < 1200; sample++)
        {
            await World.DelayAsync(TimeSpan.FromMilliseconds(250));
            Assert.True(both.All(HasOutage), $"A node is healthy in sample {sample}.");
        }

        _confirms = true;
        await Poll.UntilAsync(() => both.Any(replica => replica.Node.IsLeader), "a node leads");
        await Poll.UntilAsync(() => !both.Any(HasOutage), "the follower sees a renewal", within: LeaseDuration);
        Assert.Single(one.Log, line => line.Contains("available again", StringComparison.Ordinal));
    });

    [Fact]
    public void Standby_ends_the_outage_of_a_failed_campaign() => Run(async () =>
    {
        await using var replica = await StartAsync("one", Unconfirming(releases: true));
        await Poll.UntilAsync(() => HasOutage(replica), "the campaign fails");

        replica.Node.Standby = true;

        await Poll.UntilAsync(() => !HasOutage(replica), "the node is healthy", within: LeaseDuration);
    });

    [Fact]
    public void A_campaign_that_waits_without_an_error_ends_the_outage() => Run(async () =>
    {
        await using var test = CreateTestElection();
        var store = new InterceptedStore(test) { OnAcquire = _ => throw new StoreUnavailableException("Refused.") };
        await using var replica = await StartAsync("one", store);
        await Poll.UntilAsync(() => HasOutage(replica), "the campaign fails");

        store.OnAcquire = null;

        await World.DelayAsync(LeaseDuration * 1.2);
        var readiness = await new StoreCheck(replica.Node, HealthStatus.Unhealthy).CheckHealthAsync(new());
        Assert.Equal(HealthStatus.Degraded, readiness.Status);
        await Poll.UntilAsync(() => !HasOutage(replica), "the node is healthy", within: LeaseDuration * 3);
        Assert.False(replica.Node.IsLeader);
    });

    private static bool HasOutage(Replica replica) => replica.Node.StoreError is not null;

    private static Task<Replica> StartAsync(string nodeId, IElectionStore store) =>
        new Replica(nodeId, store, _ => { }, options => options.LeaseDuration = LeaseDuration).StartAsync();

    private InterceptedStore Unconfirming(bool releases) => new(Store)
    {
        OnAcquire = async acquire =>
        {
            var grant = await acquire();
            if (_confirms)
                return grant;

            await World.DelayAsync(LeaseDuration / 6);
            if (releases)
                await Store.ReleaseAsync(grant.Term, CancellationToken.None);

            throw new StoreUnavailableException("No replica confirmed the lease.");
        },
    };
}
