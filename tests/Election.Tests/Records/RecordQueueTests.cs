namespace AspireElection.Tests.Records;

/// <summary>The queue, the reservation and the withdrawal of a campaign on a record store.</summary>
public sealed class RecordQueueTests
{
    [Fact]
    public void The_queue_is_ordered_by_priority_and_node_ID() => RecordWorld.Run(async world =>
    {
        await world.Start("a").AcquireAsync();
        var d = world.Start("d");
        _ = (world.Start("c").AcquireAsync(), d.AcquireAsync(d.CreateCandidacy(1)), world.Start("b").AcquireAsync());
        await world.DelayAsync(1);
        Assert.Equal(["d", "b", "c"], world.Queue);
    });

    [Fact]
    public void A_released_lease_is_reserved_for_a_successor_that_polls_late() => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        var term = await a.AcquireAsync();
        var successor = b.AcquireAsync();
        await world.DelayAsync(0.1);
        b.Adapter.BeforeRequest = _ => world.DelayAsync(0.5);
        await a.ReleaseAsync(term);
        var newcomer = world.Start("c").AcquireAsync();
        Assert.Same(successor, await Task.WhenAny(successor, newcomer));
    });

    [Fact]
    public void A_crashed_successor_delays_the_handover_once_by_its_reservation() => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        var term = await a.AcquireAsync();
        _ = b.AcquireAsync();
        await world.DelayAsync(0.1);
        await b.Store.DisposeAsync();
        await a.ReleaseAsync(term);
        await world.Start("c").AcquireAsync();
        Assert.InRange(world.Seconds, 1.35, 1.36);
        Assert.Empty(world.Queue);
    });

    [Fact]
    public void A_crashed_waiter_delays_a_failover_once_by_its_slot() => RecordWorld.Run(async world =>
    {
        await world.Start("a").AcquireAsync();
        var b = world.Start("b");
        _ = b.AcquireAsync();
        var next = world.Start("c").AcquireAsync();
        await world.DelayAsync(0.1);
        await b.Store.DisposeAsync();
        await next;
        Assert.InRange(world.Seconds, 10.3, 10.31);
        Assert.Empty(world.Queue);
    });

    [Fact]
    public void A_stale_member_is_removed_from_the_queue() => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        await a.AcquireAsync();
        await b.HeartbeatAsync();
        _ = b.AcquireAsync();
        await a.Store.ListAsync(RecordWorld.Election, default);
        await b.Store.DisposeAsync();
        await world.DelayAsync(2);
        Assert.Equal(["b"], world.Queue);
        Assert.Equal(1, await a.Store.RemoveStaleAsync(RecordWorld.Election, TimeSpan.FromSeconds(1), default));
        Assert.Empty(world.Queue);
    });

    [Fact]
    public void A_canceled_successor_passes_its_reservation_on() => RecordWorld.Run(async world =>
    {
        using var cancellation = new CancellationTokenSource();
        var a = world.Start("a");
        var term = await a.AcquireAsync();
        _ = world.Start("b").AcquireAsync(cancellation: cancellation);
        var next = world.Start("c").AcquireAsync();
        await world.DelayAsync(0.1);
        await a.ReleaseAsync(term);
        cancellation.Cancel();
        await next;
        Assert.InRange(world.Seconds, 1, 1.01);
    });

    [Fact]
    public void A_canceled_campaign_releases_a_lease_that_was_in_flight() => RecordWorld.Run(async world =>
    {
        using var cancellation = new CancellationTokenSource(TimeSpan.FromSeconds(0.1), world.Simulation.Clock);
        var a = world.Start("a");
        a.Adapter.NextWrite = async write =>
        {
            await world.DelayAsync(0.5);
            return await write();
        };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => a.AcquireAsync(cancellation: cancellation));
        await world.DelayAsync(1);
        await world.Start("b").AcquireAsync();
        Assert.InRange(world.Seconds, 1.5, 1.51);
    });

    [Fact]
    public void A_late_withdrawal_does_not_release_a_later_term_with_the_same_token() => RecordWorld.Run(async world =>
    {
        using var cancellation = new CancellationTokenSource(TimeSpan.FromSeconds(0.1), world.Simulation.Clock);
        var (a, b) = (world.Start("a"), world.Start("b"));
        await a.ReleaseAsync(await a.AcquireAsync());
        world.Simulation.Clock.WallOffset = TimeSpan.FromHours(-1);
        b.Adapter.NextWrite = _ => new TaskCompletionSource<string?>().Task;
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => b.AcquireAsync(cancellation: cancellation));
        var term = await b.AcquireAsync();
        await world.DelayAsync(4);
        Assert.Equal(RenewAnswer.Renewed, await b.RenewAsync(term));
    });
}
