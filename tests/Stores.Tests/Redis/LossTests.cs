using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>A server that loses data, drops connections, stalls or runs out of memory.</summary>
public sealed class LossTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task After_data_loss_a_reservation_does_not_shorten_the_wait_for_an_earlier_term()
    {
        var lease = TestLeases.ForDirectCalls;
        var before = await Acquire(await StoreAsync(), Stand("node-1", lease));
        var waiter = Stand("node-2", lease);
        var waiting = Campaign(await StoreAsync(), waiter);
        await UntilWaiting(1);

        await Admin.ExecuteAsync("FLUSHALL");
        var ignorant = await StoreAsync();
        var between = await Acquire(ignorant, Stand("node-3", TimeSpan.FromMinutes(1)));
        // Restore the queue entry, as the waiter's next heartbeat would.
        await Admin.SortedSetAddAsync(Key("line"), waiter.Id.ToString(), 0);
        await ignorant.ReleaseAsync(between.Term, Ending);

        var after = await waiting.WaitAsync(Bound);
        AssertWaited(after, before.AnchoredAt, lease);
        Assert.True(after.Term.Token > between.Term.Token);
    }

    [Fact]
    public async Task A_known_term_is_not_waited_for_if_a_later_term_was_released()
    {
        var store = await StoreAsync();
        var older = await Acquire(store, Stand("node-1"));
        await store.ReleaseAsync(older.Term, Ending);
        var newer = await Acquire(store, Stand("node-2"));
        await store.ReleaseAsync(newer.Term, Ending);
        var remembering = Stand("node-3");
        var leader = new Leader("node-1", older.Term.Candidate.Incarnation, null, older.Term.Token, default);
        remembering.Saw(new Sighting(leader, BootClock.Instance.After(TimeSpan.FromMinutes(1))));
        await Campaign(await StoreAsync(), remembering).WaitAsync(Bound);
    }

    [Theory]
    [InlineData("term")]
    [InlineData("fence")]
    public async Task Tokens_keep_increasing_after_one_of_their_two_keys_is_evicted(string evicted)
    {
        var store = await StoreAsync();
        var remembering = Stand("node-1");
        remembering.SawToken(FencingToken.Max / 2);
        var before = await Acquire(store, remembering);
        await Admin.KeyDeleteAsync(Key(evicted));
        await store.ReleaseAsync(before.Term, Ending);
        var after = await Acquire(store, Stand("node-2"));
        Assert.True(after.Term.Token > before.Term.Token);
    }

    [Fact]
    public async Task A_grant_that_arrives_after_its_campaign_was_canceled_is_released()
    {
        var (own, admin) = await AnotherServerAsync();
        var store = await TaughtStoreAsync(own.ConnectionString);
        using var giveUp = new CancellationTokenSource();

        await admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        var abandoned = store.AcquireAsync(Stand("node-1"), giveUp.Token).AsTask();
        await admin.UntilHeldBackAsync();
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned.WaitAsync(Bound));
        await admin.ExecuteAsync("CLIENT", "UNPAUSE");

        await Acquire(await StoreAsync(own.ConnectionString), Stand("node-2")).WaitAsync(Bound);
    }

    [Fact]
    public async Task Scripts_are_sent_again_after_the_script_cache_is_flushed()
    {
        var store = await StoreAsync();
        var grant = await Acquire(store, Stand("node-1"));
        await Admin.ExecuteAsync("SCRIPT", "FLUSH");
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), Ending));
        await store.WriteAsync(grant.Term, "key", "value", Ending);
    }

    [Fact]
    public async Task An_observer_fails_when_its_connection_closes_and_can_observe_again()
    {
        var store = await StoreAsync();
        var grant = await Acquire(await StoreAsync(), Stand("node-1"));
        await using var watching = store.ObserveAsync(Election, Ending).GetAsyncEnumerator();
        Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(Bound));
        var next = watching.MoveNextAsync().AsTask();
        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "pubsub");
        var cut = await Assert.ThrowsAsync<StoreUnavailableException>(() => next.WaitAsync(Bound));
        Assert.Contains($"127.0.0.1:{Server.Port}", cut.Message, StringComparison.Ordinal);

        await using var anew = store.ObserveAsync(Election, Ending).GetAsyncEnumerator();
        Assert.True(await anew.MoveNextAsync().AsTask().WaitAsync(Bound));
        Assert.Equal(grant.Term.Token, anew.Current.Leader?.Term);
    }

    [Fact]
    public async Task An_evicted_lease_fails_renewal_and_is_not_acquired_by_a_waiter_before_its_known_expiry()
    {
        var lease = TestLeases.ForDirectCalls;
        var store = await TaughtStoreAsync();
        var before = await Acquire(store, Stand("node-1", lease));
        var waiting = Campaign(await StoreAsync(), Stand("node-2", lease));
        await UntilWaiting(1);
        await Admin.KeyDeleteAsync(Key("seat"));
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(before.Term, lease, Ending));
        var after = await waiting.WaitAsync(Bound);
        AssertWaited(after, before.AnchoredAt, lease);
    }

    [Fact]
    public async Task A_server_out_of_memory_allows_renewal_and_handover_but_rejects_a_new_candidate()
    {
        var (own, admin) = await AnotherServerAsync();
        var store = await TaughtStoreAsync(own.ConnectionString);
        var grant = await Acquire(store, Stand("node-1"));
        var waiting = Campaign(store, Stand("node-2"));
        await Until(async () => await admin.SortedSetLengthAsync(Key("line")) == 1, "the follower is in the queue");
        await admin.ExecuteAsync("CONFIG", "SET", "maxmemory", 1);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), Ending));
        var refused = await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, Stand("node-3")));
        Assert.Contains("out of memory", refused.Message, StringComparison.Ordinal);
        await store.ReleaseAsync(grant.Term, Ending);
        Assert.Equal("node-2", (await waiting.WaitAsync(Bound)).Term.Candidate.NodeId);
    }

    [Fact]
    public async Task A_term_survives_a_server_restart_that_keeps_the_data()
    {
        var (own, admin) = await AnotherServerAsync();
        await admin.ExecuteAsync("CONFIG", "SET", "appendfsync", "always");
        var store = await StoreAsync(own.ConnectionString + ",abortConnect=false");
        var grant = await Acquire(store, Stand("node-1"));
        own.Kill();
        await own.RestartAsync(keepData: true);
        await Until(async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed, "the term is renewed on the new server");
    }
}
