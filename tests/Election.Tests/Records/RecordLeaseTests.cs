namespace AspireElection.Tests.Records;

/// <summary>Terms, fencing tokens and data loss on a record store.</summary>
public sealed class RecordLeaseTests
{
    [Fact]
    public void A_candidate_that_joins_the_queue_does_not_delay_a_failover() => RecordWorld.Run(async world =>
    {
        await world.Start("a").AcquireAsync();
        var next = world.Start("b").AcquireAsync();
        await world.DelayAsync(5);
        _ = world.Start("c").AcquireAsync();
        await next;
        Assert.InRange(world.Seconds, 10, 10.01);
    });

    [Fact]
    public void An_earlier_term_of_the_holder_can_neither_renew_nor_release() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var (earlier, current) = (await a.AcquireAsync(), await a.AcquireAsync());
        Assert.Equal(RenewAnswer.Lost, await a.RenewAsync(earlier));
        await a.ReleaseAsync(earlier);
        Assert.Equal(RenewAnswer.Renewed, await a.RenewAsync(current));
    });

    [Fact]
    public void Another_incarnation_with_the_same_token_cannot_renew() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var term = await a.AcquireAsync();
        Assert.Equal(RenewAnswer.Lost, await a.RenewAsync(new Term(term.Election, new("a", "2"), term.Token)));
    });

    [Fact]
    public void A_released_term_cannot_be_renewed() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var term = await a.AcquireAsync();
        await a.ReleaseAsync(term);
        Assert.Equal(RenewAnswer.Lost, await a.RenewAsync(term));
    });

    [Fact]
    public void A_response_that_was_overtaken_is_not_mistaken_for_a_data_loss() => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        await a.ReleaseAsync(await a.AcquireAsync());
        b.Adapter.NextRead = async read =>
        {
            var outdated = await read();
            await world.DelayAsync(1);
            return outdated;
        };
        var slow = b.Store.CountWaitingAsync(RecordWorld.Election);
        await a.ReleaseAsync(await a.AcquireAsync());
        await b.Store.CountWaitingAsync(RecordWorld.Election);
        await slow;
        await b.AcquireAsync();
        Assert.InRange(world.Seconds, 1, 1.01);
    });

    [Fact]
    public void After_a_wipe_a_candidate_waits_for_a_term_that_only_it_knows() => RecordWorld.Run(async world =>
    {
        var b = world.Start("b");
        var candidacy = b.CreateCandidacy();
        candidacy.Saw(new Sighting(new Leader("a", "2", null, 7, default), TimeSpan.FromSeconds(6).Ticks));
        await b.AcquireAsync(candidacy);
        Assert.InRange(world.Seconds, 6, 6.01);
    });

    [Fact]
    public void A_write_delayed_past_a_wipe_does_not_overlap_a_term_seen_meanwhile() => RecordWorld.Run(async world =>
    {
        var b = world.Start("b");
        var candidacy = b.CreateCandidacy();
        b.Adapter.NextWrite = write =>
        {
            candidacy.Saw(new Sighting(new Leader("a", "2", null, 7, default), TimeSpan.FromSeconds(6).Ticks));
            return write();
        };
        await b.AcquireAsync(candidacy);
        Assert.InRange(world.Seconds, 6, 6.01);
    });

    [Fact]
    public void A_write_delayed_past_a_wipe_gets_a_token_above_one_seen_meanwhile() => RecordWorld.Run(async world =>
    {
        var b = world.Start("b");
        var candidacy = b.CreateCandidacy();
        b.Adapter.NextWrite = write =>
        {
            candidacy.SawToken(1L << 52);
            return write();
        };
        Assert.Equal((1L << 52) + 1, (await b.AcquireAsync(candidacy)).Token);
    });

    [Fact]
    public void After_a_wipe_a_follower_waits_for_a_renewal_that_it_has_not_seen() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var term = await a.AcquireAsync();
        var next = world.Start("b").AcquireAsync();
        await world.DelayAsync(3.1);
        await a.RenewAsync(term);
        await world.Records.WipeAsync();
        await next;
        Assert.InRange(world.Seconds, 13.1, 13.4);
    });

    [Fact]
    public void After_a_wipe_the_holder_acquires_the_lease_again_immediately() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var term = await a.AcquireAsync();
        await world.Records.WipeAsync();
        Assert.Equal(RenewAnswer.Lost, await a.RenewAsync(term));
        await a.AcquireAsync();
        Assert.Equal(0, world.Seconds);
    });

    [Fact]
    public void After_a_wipe_a_holder_whose_lease_had_expired_waits() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        await a.AcquireAsync();
        await world.Start("b").AcquireAsync();
        await world.Records.WipeAsync();
        await a.AcquireAsync();
        Assert.InRange(world.Seconds, 20, 20.01);
    });

    [Fact]
    public void A_token_exceeds_the_stored_one_if_the_clock_is_behind() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var first = await a.AcquireAsync();
        await a.ReleaseAsync(first);
        world.Simulation.Clock.WallOffset = TimeSpan.FromHours(-1);
        Assert.Equal(first.Token + 1, (await world.Start("b").AcquireAsync()).Token);
    });

    [Fact]
    public void After_a_wipe_a_token_exceeds_a_released_one_if_the_clock_is_behind() => RecordWorld.Run(async world =>
    {
        var (a, b) = (world.Start("a"), world.Start("b"));
        var first = await a.AcquireAsync();
        await a.ReleaseAsync(first);
        await b.Store.CountWaitingAsync(RecordWorld.Election);
        await world.Records.WipeAsync();
        world.Simulation.Clock.WallOffset = TimeSpan.FromHours(-1);
        Assert.Equal(first.Token + 1, (await b.AcquireAsync()).Token);
    });

    [Fact]
    public void A_token_exceeds_one_that_only_the_candidate_knows() => RecordWorld.Run(async world =>
    {
        var a = world.Start("a");
        var candidacy = a.CreateCandidacy();
        candidacy.SawToken(1L << 52);
        Assert.Equal((1L << 52) + 1, (await a.AcquireAsync(candidacy)).Token);
    });

    [Fact]
    public void After_a_wipe_a_new_node_derives_its_token_from_the_server_time() => RecordWorld.Run(async world =>
    {
        var first = await world.Start("a").AcquireAsync();
        await world.Records.WipeAsync();
        var b = world.Start("b");
        b.Adapter.ServerTime = world.Simulation.Clock.GetUtcNow().AddSeconds(1);
        world.Simulation.Clock.WallOffset = TimeSpan.FromHours(-1);
        Assert.Equal(first.Token + 1_000_000, (await b.AcquireAsync()).Token);
    });
}
