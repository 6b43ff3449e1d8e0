using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>A released lease is reserved for one successor. Waiters try for an expired lease in queue order.</summary>
public sealed class ReservationTests(RedisServer server) : RedisTests(server)
{
    /// <summary>
    /// The request count that indicates a stampede: half of the fifty waiters. The waiters' attempts are scheduled
    /// milliseconds apart, so a busy machine causes a few extra attempts, whereas a stampede causes fifty.
    /// </summary>
    private const int StampedeThreshold = 25;

    [Fact, AlsoTimed]
    public async Task A_reserved_lease_cannot_be_acquired_by_another_candidate_even_with_a_higher_priority()
    {
        var leading = await WarmStoreAsync();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        await EnqueueFrozenAsync("frozen", priority: 1);
        var store = await StoreAsync();
        var releasedAt = BootClock.Instance.GetTimestamp();
        await leading.ReleaseAsync(held.Term, TestCancellation);
        string? holder = await Admin.StringGetAsync(Key("seat"));
        if (ReservationHolds(releasedAt))
            Assert.StartsWith("reserved:frozen#", holder, StringComparison.Ordinal);

        var better = await Acquire(store, CreateCandidacy("better", priority: 9));

        Assert.True(
            Clock.GetElapsedTime(releasedAt) >= ReservationDuration - TimeSpan.FromMilliseconds(2),
            "The lease was acquired during the reservation.");
        // A busy server may run an acquire request after the reservation expires although the request was sent, and its
        // trust window started, during the reservation.
        if (TimingBounds.Enforced)
            AssertWaited(better, releasedAt, ReservationDuration);
    }

    [Fact, AlsoTimed]
    public async Task A_lease_reserved_for_a_waiter_that_never_acquires_it_passes_to_another_waiter()
    {
        var leading = await WarmStoreAsync();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        await EnqueueFrozenAsync("frozen", priority: 9);
        RedisStore[] stores = [await StoreAsync(), await StoreAsync()];
        var waiting =
            Enumerable.Range(0, 20).Select(i => Campaign(stores[i % 2], CreateCandidacy($"node-{i:00}"))).ToArray();
        await UntilWaiting(21);
        await ResetCommandStatsAsync();

        var releasedAt = BootClock.Instance.GetTimestamp();
        await leading.ReleaseAsync(held.Term, TestCancellation);
        var next = await (await Task.WhenAny(waiting).WaitAsync(WaitTimeout));

        // A busy machine can change which waiter wins, but the winner must always wait for the reservation to expire.
        AssertWaited(next, releasedAt, ReservationDuration);
        await FlushRequestsAsync(stores);
        // No waiter polls. The requests are the release, the acquisition, and a few attempts by waiters that were not
        // notified of the acquisition before their scheduled attempt.
        if (TimingBounds.Enforced)
            Assert.InRange(await ScriptRequestsAsync() - stores.Length, 2, StampedeThreshold);
        Assert.Equal(1, waiting.Count(w => w.IsCompleted));
    }

    [Theory, Suite(TestSuite.Timing)]
    [InlineData(0)]
    [InlineData(12)]
    public async Task Fifty_waiters_do_not_stampede_when_the_lease_expires(int deadAhead)
    {
        var leaseDuration = TimeSpan.FromSeconds(2);
        var leading = await WarmStoreAsync();
        var held = await Acquire(leading, CreateCandidacy("leader", leaseDuration));
        for (var dead = 0; dead < deadAhead; dead++)
            await Admin.SortedSetAddAsync(Key("line"), $"dead-{dead:00}#x", -9);
        RedisStore[] stores = [await StoreAsync(), await StoreAsync(), await StoreAsync()];
        var waiting = Enumerable.Range(0, 50)
            .Select(i => Campaign(stores[i % 3], CreateCandidacy($"node-{i:00}", leaseDuration)))
            .ToArray();
        await UntilWaiting(deadAhead + 50);
        // Renew once more, so that all waiters schedule their attempts from the same expiry, whenever they joined.
        Assert.Equal(RenewAnswer.Renewed, await leading.RenewAsync(held.Term, leaseDuration, TestCancellation));
        await ResetCommandStatsAsync();

        await (await Task.WhenAny(waiting).WaitAsync(WaitTimeout));

        await FlushRequestsAsync(stores);
        Assert.InRange(await ScriptRequestsAsync() - stores.Length, 1, StampedeThreshold);
        Assert.Equal(1, waiting.Count(w => w.IsCompleted));
    }

    [Fact]
    public async Task Elections_with_the_same_name_in_two_databases_are_independent()
    {
        var one = await StoreAsync();
        var other = await StoreAsync(Server.ConnectionString + ",defaultDatabase=1");
        var first = await Acquire(one, CreateCandidacy("node-1"));
        var second = await Acquire(other, CreateCandidacy("node-1"));
        var waiting =
            Campaign(await StoreAsync(Server.ConnectionString + ",defaultDatabase=1"), CreateCandidacy("node-2"));
        await one.ReleaseAsync(first.Term, TestCancellation);
        Assert.Equal(
            RenewAnswer.Renewed, await other.RenewAsync(second.Term, TimeSpan.FromMinutes(1), TestCancellation));
        Assert.False(waiting.IsCompleted);
        await other.ReleaseAsync(second.Term, TestCancellation);
        Assert.Equal("node-2", (await waiting.WaitAsync(WaitTimeout)).Term.Candidate.NodeId);
    }

    /// <summary>
    /// Enqueues a waiter that behaves like a frozen process: it stays subscribed but never tries to acquire.
    /// </summary>
    private async Task EnqueueFrozenAsync(string node, int priority)
    {
        var frozen = $"{node}#{Guid.NewGuid():N}";
        var subscriber = await ConnectAsync();
        var reservationChannel =
            new RedisChannel($"election:0:{Election}:turn:{frozen}", RedisChannel.PatternMode.Literal);
        await subscriber.GetSubscriber().SubscribeAsync(reservationChannel, (_, _) => { });
        // If the connection is not established yet, the client completes the call before the server has the
        // subscription.
        await Until(async () => await Admin.PublishAsync(reservationChannel, "nothing") > 0, $"{node} is subscribed");
        await Admin.SortedSetAddAsync(Key("line"), frozen, -priority);
    }
}
