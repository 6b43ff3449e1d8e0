using AspireElection.Stores.InProcess;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>Verifies that faulty application code and badly timed calls do not break the election.</summary>
public sealed class RobustnessTests
{
    [Fact]
    public void Work_that_throws_synchronously_does_not_cause_a_release_while_other_work_runs() =>
        SimulatedWorld.Run(async world =>
        {
            var running = false;
            var (leader, interceptor) = await new Nodes(world).LeaderAsync("node-1", o =>
            {
                o.DrainLimit = TimeSpan.FromSeconds(30);
                o.WhileLeading.Add(async held =>
                {
                    running = true;
                    await SimulatedWorld.CancelledAsync(held.Resigning);
                    await world.DelayAsync(TimeSpan.FromSeconds(5));
                    running = false;
                });
                o.WhileLeading.Add(_ => throw new InvalidOperationException("broken work"));
            });
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            var releasedWhileRunning = false;
            interceptor.OnRelease = () => releasedWhileRunning = running;
            Assert.True(running);
            Assert.True(await leader.ResignAsync());
            Assert.False(releasedWhileRunning);
        });

    [Fact]
    public void A_failing_address_callback_delays_the_campaign_but_does_not_end_a_leadership() =>
        SimulatedWorld.Run(async world =>
        {
            var broken = true;
            var (node, _) = new Nodes(world).New("node-1", o => o.Address = () =>
                broken ? throw new InvalidOperationException("no address") : "http://127.0.0.1:1");
            await node.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration);
            Assert.False(node.IsLeader);
            broken = false;
            await world.UntilAsync(() => node.IsLeader, Nodes.LeaseDuration * 3, "the node leads");
            Assert.Equal("http://127.0.0.1:1", node.Leader!.Address);
            broken = true;
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            Assert.True(node.IsLeader);
            Assert.Null(node.Leader!.Address);
        });

    [Fact]
    public void Waiting_for_work_of_the_previous_term_does_not_count_as_a_stalled_election_loop() =>
        SimulatedWorld.Run(async world =>
        {
            var (leader, interceptor) = await new Nodes(world).LeaderAsync("node-1", o =>
            {
                o.DrainLimit = TimeSpan.FromMinutes(2);
                o.WhileLeading.Add(_ => world.DelayAsync(TimeSpan.FromMinutes(2)));
            });
            interceptor.OnRenew = (_, _) => new ValueTask<RenewAnswer>(RenewAnswer.Lost);
            await world.UntilAsync(() => !leader.IsLeader, Nodes.LeaseDuration, "the node loses the lease");
            for (var second = 0; second < 90; second++)
            {
                Assert.True(
                    leader.TimeSinceLastLoop < Nodes.LeaseDuration * 2,
                    $"the loop has not run for {leader.TimeSinceLastLoop}");
                await world.DelayAsync(TimeSpan.FromSeconds(1));
            }
        });

    [Fact, AlsoTimed]
    public async Task A_blocking_callback_does_not_hang_StopAsync()
    {
        await using var store = new InProcessStore(BootClock.Instance);
        using var unblock = new ManualResetEventSlim();
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = TimeSpan.FromSeconds(2) };
        options.Callbacks.LostLeadership = (_, _) => unblock.Wait(TimeSpan.FromMinutes(1));
        var candidate = new Candidate("jobs", store, options);
        await candidate.UntilLeadingAsync();
        try
        {
            await candidate.StopAsync().WaitAsync(TimingBounds.Limit(TimeSpan.FromSeconds(10)));
        }
        finally
        {
            unblock.Set();
        }
    }

    [Fact]
    public void A_store_that_ignores_cancellation_does_not_hang_StopAsync() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        await nodes.LeaderAsync("node-1");
        var (waiter, interceptor) = nodes.New("node-2");
        interceptor.OnAcquire = _ => new ValueTask<Grant>(new TaskCompletionSource<Grant>().Task);
        await waiter.StartAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(1));
        var before = world.Clock.Now;
        await waiter.StopAsync();
        Assert.True(
            world.Clock.Now - before <= Nodes.LeaseDuration.Ticks, "the stop must complete within one lease duration");
    });

    [Fact]
    public void A_throwing_logger_does_not_break_heartbeats_observation_or_stopping() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (leader, _) = await nodes.LeaderAsync("node-1");
            var interceptor = new InterceptedStore(nodes.Store);
            var options = new ElectionOptions { NodeId = "node-2", LeaseDuration = Nodes.LeaseDuration };
            var node = new Candidate(
                Nodes.Election,
                interceptor,
                options,
                new CapturingLogger(onLog: _ => throw new IOException("No space left on device")),
                world.Runtime);
            interceptor.Failure = new StoreUnavailableException("unavailable");
            await node.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration);
            interceptor.Failure = null;
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            Assert.Equal("node-1", node.Leader?.NodeId);
            Assert.Contains(leader.LiveMembers, m => m.Id == node.Id);
            await node.StopAsync();
            Assert.DoesNotContain(await nodes.Store.ListAsync(Nodes.Election, default), m => m.Id == node.Id);
            await leader.StopAsync();
        });

    [Fact]
    public void A_candidate_that_was_stopped_before_it_started_cannot_start() => SimulatedWorld.Run(async world =>
    {
        var (node, interceptor) = new Nodes(world).New("node-1");
        await node.StopAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(node.StartAsync);
        await Assert.ThrowsAsync<OperationCanceledException>(() => node.CampaignAsync());
        await world.DelayAsync(Nodes.LeaseDuration);
        Assert.Null(interceptor.Candidacy);
        Assert.Equal(Role.Stopped, node.Role);
    });
}
