using AspireElection.Hosting;
using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Caching;

public sealed partial class CacheRefreshTests
{
    [Fact]
    public void An_edit_during_a_long_outage_of_Redis_is_never_undone_and_spreads_right_after_it() => Run(async () =>
    {
        await using Replica leader = await WarmAsync("leader"), one = await WarmAsync("a"), two = await WarmAsync("b");
        await World.DelayAsync(TimeSpan.FromSeconds(2));
        // Redis keeps a value that the followers have not seen.
        Redis.LosesMessages = true;
        await RefreshAsync(leader);
        Redis.LosesMessages = false;
        Redis.IsDown = true;
        _price = 6;

        Assert.Equal(6, await RefreshAsync(one).WaitAsync(_loadTime * 2, World.Clock));
        await World.DelayAsync(Period / 2);
        Assert.Equal(5, Peek(two));
        Redis.IsDown = false;
        for (var moment = 0; moment < 50; moment++)
        {
            await World.DelayAsync(Moment);
            Assert.Equal(6, Peek(one));
        }

        Assert.Equal([6, 6], new[] { leader, two }.Select(Peek));
        Assert.NotEqual(0, (await CacheOf(one).GetEntryAsync()).Term);
    });

    [Fact]
    public void A_refresh_waits_for_at_most_one_timeout_of_a_frozen_Redis() => Run(async () =>
    {
        await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower");
        Redis.IsFrozen = true;
        Redis.Publish("a message that starts a read");
        _price = 6;

        Assert.Equal(6, await RefreshAsync(follower).WaitAsync(TimeSpan.FromSeconds(6) + _loadTime, World.Clock));
    });

    [Fact]
    public void A_timed_out_transfer_causes_no_own_load_and_keeps_its_backoff_across_reconnects() => Run(async () =>
    {
        await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower");
        Redis.TransfersTimeOut = true;

        await Assert.ThrowsAsync<TimeoutException>(() => RefreshAsync(follower));
        var transfers = Redis.Transfers;
        for (var reconnect = 0; reconnect < 20; reconnect++)
        {
            Redis.IsDown = true;
            Redis.IsDown = false;
            await World.DelayAsync(Moment);
        }

        Assert.DoesNotContain("follower", _loads);
        Assert.InRange(Redis.Transfers - transfers, 0, 1);
    });

    [Fact]
    public void A_project_without_a_loader_cannot_refresh_without_Redis_and_keeps_its_copy() => Run(async () =>
    {
        await using var leader = await WarmAsync("leader");
        await using var reader = await CreateHost(
            "reader", election => election.AddWarmCache<int>(Name), options => options.Observer = true).StartAsync();
        await CacheOf(reader).GetAsync();
        Redis.IsDown = true;

        await Assert.ThrowsAsync<InvalidOperationException>(() => RefreshAsync(reader));

        Assert.Equal(5, Peek(reader));
    });
}
