using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>A released lease goes to one successor. Dead waiters are skipped, and no other waiter wakes up.</summary>
public sealed class HandoverTests(RedisServer server) : RedisTests(server)
{
    [Fact, AlsoTimed]
    public async Task A_release_wakes_one_of_fifty_waiters_at_the_cost_of_two_requests()
    {
        var leading = await WarmStoreAsync();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        RedisStore[] stores = [await StoreAsync(), await StoreAsync(), await StoreAsync()];
        var waiting =
            Enumerable.Range(0, 50).Select(i => Campaign(stores[i % 3], CreateCandidacy($"node-{i:00}"))).ToArray();
        await UntilWaiting(50);
        await ResetCommandStatsAsync();

        var releasedAt = Clock.GetTimestamp();
        await leading.ReleaseAsync(held.Term, TestCancellation);
        var next = await (await Task.WhenAny(waiting).WaitAsync(WaitTimeout));

        if (ReservationHolds(releasedAt))
            Assert.Equal("node-00", next.Term.Candidate.NodeId);
        await FlushRequestsAsync(stores);
        Assert.Equal(1, waiting.Count(w => w.IsCompleted));
        await UntilWaiting(49);
        // One notification for the next leader, and the lease state after the release and after the acquisition.
        Assert.Equal(1 + 2, await Admin.CountCallsAsync("publish"));
        // The expected requests are the release, the acquisition and the three of FlushRequestsAsync. Waiters that are
        // notified late send more.
        if (TimingBounds.Enforced)
            Assert.Equal(2 + 3, await ScriptRequestsAsync());
    }

    [Fact]
    public async Task A_release_skips_dead_waiters_without_extra_requests()
    {
        var leading = await WarmStoreAsync();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        var doomed = await ConnectAsync();
        var dead = Enumerable.Range(0, 5)
            .Select(i => Campaign(Store(doomed), CreateCandidacy($"dead-{i}", priority: 9)))
            .ToArray();
        await UntilWaiting(5);
        var waiting = Campaign(await StoreAsync(), CreateCandidacy("living"));
        await UntilWaiting(6);
        doomed.Dispose();
        await Until(async () => await CountSubscribersAsync() == 1, "the dead waiters are unsubscribed");
        await ResetCommandStatsAsync();

        await leading.ReleaseAsync(held.Term, TestCancellation);
        var next = await waiting.WaitAsync(WaitTimeout);

        Assert.Equal("living", next.Term.Candidate.NodeId);
        Assert.Equal(0, await WaitingAsync());
        Assert.Equal(2, await ScriptRequestsAsync());
        Assert.DoesNotContain(dead, d => d.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_waiter_rejoins_the_queue_after_its_connection_is_restored()
    {
        var leading = await StoreAsync();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        var waiting = Campaign(await StoreAsync(), CreateCandidacy("cut"));
        await UntilWaiting(1);
        await Admin.KeyDeleteAsync(Key("line"));

        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "pubsub");
        await UntilWaiting(1);
        await Until(async () => await CountSubscribersAsync() == 1, "the waiter resubscribes");
        await leading.ReleaseAsync(held.Term, TestCancellation);
        Assert.Equal("cut", (await waiting.WaitAsync(WaitTimeout)).Term.Candidate.NodeId);
    }

    [Fact]
    public async Task A_heartbeat_restores_the_queue_entry_of_a_waiter_but_does_not_enqueue_the_leader()
    {
        var leader = CreateCandidacy("leader");
        var leading = await StoreAsync();
        await Acquire(leading, leader);
        var store = await StoreAsync();
        var candidacy = CreateCandidacy("dropped");
        _ = Campaign(store, candidacy);
        await UntilWaiting(1);
        await Admin.KeyDeleteAsync(Key("line"));

        await leading.HeartbeatAsync(new Member(Election, leader.Id, Role.Leader, 0, null, 0), TestCancellation);
        Assert.Equal(0, await WaitingAsync());
        await store.HeartbeatAsync(new Member(Election, candidacy.Id, Role.Follower, 0, null, 0), TestCancellation);
        Assert.Equal(1, await WaitingAsync());
    }

    private async Task<int> CountSubscribersAsync() =>
        ((string[])(await Admin.ExecuteAsync("PUBSUB", "CHANNELS", $"election:0:{Election}:turn:*"))!).Length;
}
