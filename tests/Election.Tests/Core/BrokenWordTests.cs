using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>What a leader does when its store has handed the seat to another although its lease has not ended.</summary>
public sealed class BrokenWordTests
{
    [Fact]
    public void With_its_connection_up_a_leader_stops_within_50_ms_of_another_term() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        LossReason? reason = null;
        var (first, _) = await nodes.LeaderAsync("node-1", o => o.Callbacks.LostLeadership = (_, why) => reason = why);
        await world.PassAsync(TimeSpan.FromSeconds(1));
        nodes.Wipe();
        // Who knows nothing of the first term takes the seat at once.
        var (second, _) = await nodes.LeaderAsync("node-2");
        await world.PassAsync(TimeSpan.FromMilliseconds(50));
        Assert.False(first.IsLeader, "two lead");
        Assert.True(second.IsLeader);
        Assert.Equal(LossReason.Lost, reason);
    });

    [Fact]
    public void A_new_campaign_keeps_a_renewal_that_the_watch_has_missed() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        await nodes.LeaderAsync("node-1");
        var (follower, way) = await nodes.StartAsync("node-2");
        await world.PassAsync(TimeSpan.FromSeconds(1));
        var first = way.Candidacy!;
        var renewed = Assert.Single(first.KnownTerms) with { EndsAt = world.Clock.After(Nodes.Lease) };
        first.Saw(renewed);
        way.OnAcquire = _ => throw new StoreUnavailableException("restarts");
        follower.Priority = -1;
        await world.UntilAsync(() => way.Candidacy != first, TimeSpan.FromSeconds(1), "it stands anew");
        Assert.Equal(renewed, Assert.Single(way.Candidacy!.KnownTerms));
    });

    [Fact]
    public void A_term_that_the_store_took_back_before_its_confirmed_end_is_reported() => SimulatedWorld.Run(async world =>
    {
        using var log = new KeptLog();
        var nodes = new Nodes(world, log);
        var (leader, _) = await nodes.LeaderAsync("node-1");
        var term = leader.Leadership!.Token;
        nodes.Wipe();
        await world.UntilAsync(() => leader.Leadership?.Token != term, Nodes.Lease, "the term is over");
        Assert.Contains(log.Lines, l => l.Contains($"took term {term}", StringComparison.Ordinal));
        Assert.Contains(log.Lines, l => l.Contains(nodes.Store.Promise, StringComparison.Ordinal));
    });

    [Fact]
    public void A_term_that_ended_in_order_is_logged_with_its_reason_and_not_reported() => SimulatedWorld.Run(async world =>
    {
        using var log = new KeptLog();
        var (leader, _) = await new Nodes(world, log).LeaderAsync("node-1");
        var term = leader.Leadership!.Token;
        await leader.ResignAsync();
        world.Clock.Skip(Nodes.Lease * 2);
        await world.PassAsync(Nodes.Lease);
        await leader.StopAsync();
        Assert.Contains($"node-1 lost leadership of election 'jobs', term {term}: resigned", log.Lines);
        Assert.DoesNotContain(log.Lines, l => l.Contains("took term", StringComparison.Ordinal));
    });

    // On real threads: in the simulation the end of trust and its telling are one step.
    [Fact]
    public async Task An_expired_seat_is_not_given_back_before_its_end_was_told()
    {
        var bound = TimingBounds.Generous;
        // A user's logger that hangs when the end of a leadership is told.
        using var goesOn = new ManualResetEventSlim();
        var stuck = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var log = new KeptLog(logging: line =>
        {
            if (line.Name != "LostLeadership")
                return;
            stuck.TrySetResult();
            goesOn.Wait(bound);
        });
        await using var kept = new InProcessStore(BootClock.Instance);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var store = new InterceptedStore(kept)
        {
            OnRenew = (_, _) => throw new TimeoutException(),
            OnRelease = () => released.TrySetResult(),
        };
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = TimeSpan.FromSeconds(2) };
        await using var leader = new Candidate(Nodes.Election, store, options, log);
        var held = await leader.UntilLeadingAsync().WaitAsync(bound);
        await stuck.Task.WaitAsync(bound);
        Assert.False(held.IsTrusted);
        await Assert.ThrowsAsync<TimeoutException>(() => released.Task.WaitAsync(options.LeaseDuration));
        Assert.False(held.Lost.IsCancellationRequested);
        goesOn.Set();
        await released.Task.WaitAsync(bound);
        // It is cancelled on a thread of its own, which may be late.
        await SimulatedWorld.CancelledAsync(held.Lost).WaitAsync(bound);
    }
}
