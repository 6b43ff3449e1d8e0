using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>A released lease is reserved for one successor. Waiters try for an expired lease in queue order.</summary>
public sealed class ReservationTests(RedisServer server) : RedisTests(server)
{
    /// <summary>
    /// Half of the fifty waiters. Time slots are milliseconds apart, so a busy machine causes a few extra attempts,
    /// whereas a stampede causes fifty.
    /// </summary>
    private const int Rush = 25;

    [Fact]
    public async Task A_reserved_lease_cannot_be_acquired_by_another_candidate_even_with_a_higher_priority()
    {
        var leading = await TaughtStoreAsync();
        var held = await Acquire(leading, Stand("leader"));
        await StandFrozenAsync("frozen", priority: 1);
        var store = await StoreAsync();
        var releasedAt = BootClock.Instance.GetTimestamp();
        await leading.ReleaseAsync(held.Term, Ending);
        string? holder = await Admin.StringGetAsync(Key("seat"));
        if (ReservationHolds(releasedAt))
            Assert.StartsWith("reserved:frozen#", holder, StringComparison.Ordinal);

        var better = await Acquire(store, Stand("better", priority: 9));

        Assert.True(Clock.GetElapsedTime(releasedAt) >= Grace - TimeSpan.FromMilliseconds(2), "The lease was acquired during the reservation.");
        // A busy server may run a request after the reservation although it was sent, and so anchored, during it.
        if (TimingBounds.Enforced)
            AssertWaited(better, releasedAt, Grace);
    }

    [Fact]
    public async Task An_unused_reservation_passes_to_another_waiter_when_it_expires()
    {
        var leading = await TaughtStoreAsync();
        var held = await Acquire(leading, Stand("leader"));
        await StandFrozenAsync("frozen", priority: 9);
        RedisStore[] stores = [await StoreAsync(), await StoreAsync()];
        var waiting = Enumerable.Range(0, 20).Select(i => Campaign(stores[i % 2], Stand($"node-{i:00}"))).ToArray();
        await UntilWaiting(21);
        await ForgetRequestsAsync();

        var releasedAt = BootClock.Instance.GetTimestamp();
        await leading.ReleaseAsync(held.Term, Ending);
        var next = await (await Task.WhenAny(waiting).WaitAsync(Bound));

        // A busy machine can change which waiter wins, but the winner must always wait for the reservation to expire.
        AssertWaited(next, releasedAt, Grace);
        await AnsweredAsync(stores);
        // No waiter polls. The requests are the release, the acquisition, and a few attempts by waiters that were not
        // notified of the acquisition before their time slot.
        if (TimingBounds.Enforced)
            Assert.InRange(await ScriptRequestsAsync() - stores.Length, 2, Rush);
        Assert.Equal(1, waiting.Count(w => w.IsCompleted));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(12)]
    [FullTier]
    public async Task Fifty_waiters_do_not_stampede_when_the_lease_expires(int deadAhead)
    {
        var lease = TimeSpan.FromSeconds(2);
        var leading = await TaughtStoreAsync();
        var silent = await Acquire(leading, Stand("leader", lease));
        for (var dead = 0; dead < deadAhead; dead++)
            await Admin.SortedSetAddAsync(Key("line"), $"dead-{dead:00}#x", -9);
        RedisStore[] stores = [await StoreAsync(), await StoreAsync(), await StoreAsync()];
        var waiting = Enumerable.Range(0, 50).Select(i => Campaign(stores[i % 3], Stand($"node-{i:00}", lease))).ToArray();
        await UntilWaiting(deadAhead + 50);
        // Renew once more, so that all waiters schedule their attempts from the same expiry, whenever they joined.
        Assert.Equal(RenewAnswer.Renewed, await leading.RenewAsync(silent.Term, lease, Ending));
        await ForgetRequestsAsync();

        await (await Task.WhenAny(waiting).WaitAsync(Bound));

        await AnsweredAsync(stores);
        Assert.InRange(await ScriptRequestsAsync() - stores.Length, 1, Rush);
        Assert.Equal(1, waiting.Count(w => w.IsCompleted));
    }

    [Fact]
    public async Task Elections_with_the_same_name_in_two_databases_are_independent()
    {
        var one = await StoreAsync();
        var other = await StoreAsync(Server.ConnectionString + ",defaultDatabase=1");
        var first = await Acquire(one, Stand("node-1"));
        var second = await Acquire(other, Stand("node-1"));
        var waiting = Campaign(await StoreAsync(Server.ConnectionString + ",defaultDatabase=1"), Stand("node-2"));
        await one.ReleaseAsync(first.Term, Ending);
        Assert.Equal(RenewAnswer.Renewed, await other.RenewAsync(second.Term, TimeSpan.FromMinutes(1), Ending));
        Assert.False(waiting.IsCompleted);
        await other.ReleaseAsync(second.Term, Ending);
        Assert.Equal("node-2", (await waiting.WaitAsync(Bound)).Term.Candidate.NodeId);
    }

    /// <summary>
    /// Enqueues a waiter that behaves like a frozen process: it stays subscribed but never tries to acquire.
    /// </summary>
    private async Task StandFrozenAsync(string node, int priority)
    {
        var frozen = $"{node}#{Guid.NewGuid():N}";
        var listening = await ConnectAsync();
        var turn = new RedisChannel($"election:0:{Election}:turn:{frozen}", RedisChannel.PatternMode.Literal);
        await listening.GetSubscriber().SubscribeAsync(turn, (_, _) => { });
        // If the connection is not established yet, the client completes the call before the server has the
        // subscription.
        await Until(async () => await Admin.PublishAsync(turn, "nothing") > 0, $"{node} is subscribed");
        await Admin.SortedSetAddAsync(Key("line"), frozen, -priority);
    }
}
