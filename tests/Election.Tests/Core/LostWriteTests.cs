using AspireElection.Stores.InProcess;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>
/// Tests how nodes react when the store loses acknowledged writes and can grant a lease that has not expired to another
/// node.
/// </summary>
public sealed class LostWriteTests
{
    [Fact]
    public void A_connected_leader_steps_down_within_50_ms_of_another_term_starting() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            LossReason? reason = null;
            var (first, _) =
                await nodes.LeaderAsync("node-1", o => o.Callbacks.LostLeadership = (_, why) => reason = why);
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            nodes.Wipe();
            // The second node has never seen the first term, so it acquires the lease immediately.
            var (second, _) = await nodes.LeaderAsync("node-2");
            await world.DelayAsync(TimeSpan.FromMilliseconds(50));
            Assert.False(first.IsLeader, "split brain: both nodes are leaders");
            Assert.True(second.IsLeader);
            Assert.Equal(LossReason.Lost, reason);
        });

    [Fact]
    public void A_new_campaign_remembers_a_renewal_by_the_leader_that_the_lease_watch_missed() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            await nodes.LeaderAsync("node-1");
            var (follower, interceptor) = await nodes.StartAsync("node-2");
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            var first = interceptor.Candidacy!;
            var renewed = Assert.Single(first.KnownTerms) with { EndsAt = world.Clock.After(Nodes.LeaseDuration) };
            first.Saw(renewed);
            interceptor.OnAcquire = _ => throw new StoreUnavailableException("restarts");
            follower.Priority = -1;
            await world.UntilAsync(
                () => interceptor.Candidacy != first, TimeSpan.FromSeconds(1), "the follower starts a new campaign");
            Assert.Equal(renewed, Assert.Single(interceptor.Candidacy!.KnownTerms));
        });

    [Fact]
    public void A_term_that_the_store_revokes_before_its_confirmed_expiry_is_logged_as_a_lost_lease() =>
        SimulatedWorld.Run(async world =>
        {
            using var log = new CapturingLogger();
            var nodes = new Nodes(world, log);
            var (leader, _) = await nodes.LeaderAsync("node-1");
            var term = leader.Leadership!.Token;
            nodes.Wipe();
            await world.UntilAsync(() => leader.Leadership?.Token != term, Nodes.LeaseDuration, "the term ends");
            Assert.Contains(log.Lines, l => l.Contains($"lost the lease of term {term}", StringComparison.Ordinal));
            Assert.Contains(log.Lines, l => l.Contains(nodes.Store.Promise, StringComparison.Ordinal));
        });

    [Fact]
    public void A_term_that_ends_normally_is_logged_with_its_reason_and_not_reported_as_revoked() =>
        SimulatedWorld.Run(async world =>
        {
            using var log = new CapturingLogger();
            var (leader, _) = await new Nodes(world, log).LeaderAsync("node-1");
            var term = leader.Leadership!.Token;
            await leader.ResignAsync();
            world.Clock.Skip(Nodes.LeaseDuration * 2);
            await world.DelayAsync(Nodes.LeaseDuration);
            await leader.StopAsync();
            Assert.Contains($"Election 'jobs': node-1 lost leadership of term {term}: resigned", log.Lines);
            Assert.DoesNotContain(log.Lines, l => l.Contains("lost the lease of term", StringComparison.Ordinal));
        });

    // This test uses real threads, because the simulation ends the trust window and reports the loss in a single step.
    [Fact]
    public async Task An_expired_lease_is_not_released_before_the_loss_of_leadership_is_logged()
    {
        var waitLimit = TimingBounds.Generous;
        // Simulates an application logger that blocks while the loss of leadership is logged.
        using var unblock = new ManualResetEventSlim();
        var loggerBlocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var log = new CapturingLogger(onLog: line =>
        {
            if (line.Name != "LostLeadership")
                return;
            loggerBlocked.TrySetResult();
            unblock.Wait(waitLimit);
        });
        await using var inner = new InProcessStore(BootClock.Instance);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var store = new InterceptedStore(inner)
        {
            OnRenew = (_, _) => throw new TimeoutException(),
            OnRelease = () => released.TrySetResult(),
        };
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = TimeSpan.FromSeconds(2) };
        await using var leader = new Candidate(Nodes.Election, store, options, log);
        var held = await leader.UntilLeadingAsync().WaitAsync(waitLimit);
        await loggerBlocked.Task.WaitAsync(waitLimit);
        Assert.False(held.IsTrusted);
        await Assert.ThrowsAsync<TimeoutException>(() => released.Task.WaitAsync(options.LeaseDuration));
        await SimulatedWorld.CancelledAsync(held.Lost).WaitAsync(waitLimit);
        unblock.Set();
        await released.Task.WaitAsync(waitLimit);
    }
}
