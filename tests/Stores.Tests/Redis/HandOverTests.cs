using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>A released lease goes to one successor. Dead waiters are skipped, and no other waiter wakes up.</summary>
public sealed class HandOverTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task A_release_wakes_one_of_fifty_waiters_at_the_cost_of_two_requests()
    {
        var leading = await TaughtStoreAsync();
        var held = await Acquire(leading, Stand("leader"));
        RedisStore[] stores = [await StoreAsync(), await StoreAsync(), await StoreAsync()];
        var waiting = Enumerable.Range(0, 50).Select(i => Campaign(stores[i % 3], Stand($"node-{i:00}"))).ToArray();
        await UntilWaiting(50);
        await ForgetRequestsAsync();

        var releasedAt = Clock.GetTimestamp();
        await leading.ReleaseAsync(held.Term, Ending);
        var next = await (await Task.WhenAny(waiting).WaitAsync(Bound));

        if (ReservationHolds(releasedAt))
            Assert.Equal("node-00", next.Term.Candidate.NodeId);
        await AnsweredAsync(stores);
        Assert.Equal(1, waiting.Count(w => w.IsCompleted));
        await UntilWaiting(49);
        // The release, the acquisition and the three requests of FlushRequestsAsync. Waiters that are notified late
        // send more.
        if (TimingBounds.Enforced)
            Assert.Equal(2 + 3, await ScriptRequestsAsync());
    }

    [Fact]
    public async Task A_release_skips_dead_waiters_without_extra_requests()
    {
        var leading = await TaughtStoreAsync();
        var held = await Acquire(leading, Stand("leader"));
        var doomed = await ConnectAsync();
        var dead = Enumerable.Range(0, 5).Select(i => Campaign(Store(doomed), Stand($"dead-{i}", priority: 9))).ToArray();
        await UntilWaiting(5);
        var waiting = Campaign(await StoreAsync(), Stand("living"));
        await UntilWaiting(6);
        doomed.Dispose();
        await Until(async () => await ListenersAsync() == 1, "the dead waiters are unsubscribed");
        await ForgetRequestsAsync();

        await leading.ReleaseAsync(held.Term, Ending);
        var next = await waiting.WaitAsync(Bound);

        Assert.Equal("living", next.Term.Candidate.NodeId);
        Assert.Equal(0, await WaitingAsync());
        Assert.Equal(2, await ScriptRequestsAsync());
        Assert.DoesNotContain(dead, d => d.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_waiter_rejoins_the_queue_after_its_connection_is_restored()
    {
        var leading = await StoreAsync();
        var held = await Acquire(leading, Stand("leader"));
        var waiting = Campaign(await StoreAsync(), Stand("cut"));
        await UntilWaiting(1);
        await Admin.KeyDeleteAsync(Key("line"));

        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "pubsub");
        await UntilWaiting(1);
        await Until(async () => await ListenersAsync() == 1, "the waiter resubscribes");
        await leading.ReleaseAsync(held.Term, Ending);
        Assert.Equal("cut", (await waiting.WaitAsync(Bound)).Term.Candidate.NodeId);
    }

    [Fact]
    public async Task A_heartbeat_restores_the_queue_entry_of_a_waiter_but_does_not_enqueue_the_leader()
    {
        var leader = Stand("leader");
        var leading = await StoreAsync();
        await Acquire(leading, leader);
        var store = await StoreAsync();
        var candidacy = Stand("dropped");
        _ = Campaign(store, candidacy);
        await UntilWaiting(1);
        await Admin.KeyDeleteAsync(Key("line"));

        await leading.HeartbeatAsync(new Member(Election, leader.Id, Role.Leader, 0, null, 0), Ending);
        Assert.Equal(0, await WaitingAsync());
        await store.HeartbeatAsync(new Member(Election, candidacy.Id, Role.Follower, 0, null, 0), Ending);
        Assert.Equal(1, await WaitingAsync());
    }

    private async Task<int> ListenersAsync() =>
        ((string[])(await Admin.ExecuteAsync("PUBSUB", "CHANNELS", $"election:0:{Election}:turn:*"))!).Length;
}
