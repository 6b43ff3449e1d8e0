using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>Tests when a node regards its store as unavailable.</summary>
public sealed class StoreOutageTests
{
    [Fact]
    public void While_the_store_is_unavailable_a_node_does_not_lead_reports_the_error_and_recovers() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = new Nodes(world).New("node-1");
            interceptor.Failure =
                new StoreUnavailableException("redis 127.0.0.1:6379 refused the connection; start it.");
            await candidate.StartAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(30));
            Assert.False(candidate.IsLeader);
            Assert.Equal(interceptor.Failure.Message, candidate.StoreError);
            Assert.InRange(candidate.Core.StoreOutage, TimeSpan.FromSeconds(29), TimeSpan.FromSeconds(31));
            interceptor.Failure = null;
            await world.UntilAsync(() => candidate.IsLeader, Nodes.LeaseDuration * 2, "the node leads");
            Assert.Null(candidate.StoreError);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_only_store_counts_as_unavailable_until_it_accepts_heartbeats_again(bool usesCachedMembers) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            await nodes.LeaderAsync("node-1");
            var (candidate, interceptor) = nodes.New("node-2");
            interceptor.HeartbeatResult = _ => throw new StoreUnavailableException("redis is a replica.");
            await candidate.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration * 3);
            Assert.Equal("node-1", candidate.Leader?.NodeId);
            Assert.InRange(candidate.Core.StoreOutage, Nodes.LeaseDuration * 2, Nodes.LeaseDuration * 3);
            interceptor.HeartbeatResult = usesCachedMembers ? _ => new CachedMembers([]) : null;
            await world.UntilAsync(
                () => candidate.StoreError is null, Nodes.LeaseDuration, "the store is available again");
        });

    [Fact]
    public void A_cached_member_list_does_not_count_as_a_response_from_the_server() => SimulatedWorld.Run(async world =>
    {
        var (candidate, interceptor) = await StartFollowerWithoutWatchAsync(world);
        var roundTrip = candidate.Snapshot().StoreRoundTrip;
        Assert.NotNull(roundTrip);
        interceptor.HeartbeatResult = _ => new CachedMembers(candidate.Members);
        await world.DelayAsync(Nodes.LeaseDuration * 3);
        Assert.InRange(candidate.Core.StoreOutage, Nodes.LeaseDuration * 3, Nodes.LeaseDuration * 4);
        Assert.Equal(2, candidate.Members.Count);
        Assert.Equal(roundTrip, candidate.Snapshot().StoreRoundTrip);
        interceptor.HeartbeatResult = null;
        await world.DelayAsync(Nodes.LeaseDuration * 1.5);
        Assert.Equal(TimeSpan.Zero, candidate.Core.StoreOutage);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_outage_of_an_idle_follower_starts_at_its_first_failure_unless_that_is_a_timeout(bool isTimeout) =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = await StartFollowerWithoutWatchAsync(world);
            Exception cause = isTimeout ? new TimeoutException() : new IOException();
            interceptor.HeartbeatResult = _ => throw new StoreUnavailableException("Down.", cause);

            await world.UntilAsync(() => candidate.StoreError == "Down.", Nodes.LeaseDuration * 2, "a request fails");

            Assert.NotEqual(TimeSpan.Zero, candidate.Core.StoreOutage);
            Assert.Equal(isTimeout, candidate.Core.StoreOutage > Nodes.LeaseDuration / 2);
            await world.DelayAsync(Nodes.LeaseDuration);
            Assert.True(candidate.Core.StoreOutage >= Nodes.LeaseDuration);
        });

    [Fact]
    public void An_unresponsive_store_is_detected_before_a_request_with_a_lease_long_timeout_fails() =>
        SimulatedWorld.Run(async world =>
        {
            var (candidate, interceptor) = await StartFollowerWithoutWatchAsync(world);
            Assert.Equal(TimeSpan.Zero, candidate.Core.StoreOutage);
            interceptor.HeartbeatsHang = true;
            await world.DelayAsync(Nodes.LeaseDuration * 1.5);
            Assert.True(candidate.Core.StoreOutage >= Nodes.LeaseDuration, $"{candidate.Core.StoreOutage}");
            Assert.NotNull(candidate.StoreError);
            interceptor.HeartbeatsHang = false;
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            Assert.Equal(TimeSpan.Zero, candidate.Core.StoreOutage);
            await candidate.StopAsync();
            Assert.Equal(TimeSpan.Zero, candidate.Core.StoreOutage);
        });

    /// <summary>
    /// Starts a follower whose only responses from the store are those to its heartbeats, and runs it for three lease
    /// durations.
    /// </summary>
    private static async Task<(Candidate Candidate, InterceptedStore Interceptor)> StartFollowerWithoutWatchAsync(
        SimulatedWorld world)
    {
        var nodes = new Nodes(world);
        await nodes.LeaderAsync("node-1");
        var (candidate, interceptor) = nodes.New("node-2");
        interceptor.OnObserve = _ => NeverYieldAsync();
        await candidate.StartAsync();
        await world.DelayAsync(Nodes.LeaseDuration * 3);
        return (candidate, interceptor);
    }

    /// <summary>Simulates a watch that never yields an event.</summary>
    private static async IAsyncEnumerable<Sighting> NeverYieldAsync()
    {
        await new TaskCompletionSource().Task;
        yield break;
    }
}
