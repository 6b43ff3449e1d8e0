using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Redis;

/// <summary>Tests a Redis server that loses data, drops connections, stalls or runs out of memory.</summary>
public sealed class LossTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task After_data_loss_a_waiter_with_a_reserved_lease_still_waits_for_the_earlier_term_to_expire()
    {
        var leaseDuration = TestLeases.ForDirectCalls;
        var before = await Acquire(await StoreAsync(), CreateCandidacy("node-1", leaseDuration));
        var waiter = CreateCandidacy("node-2", leaseDuration);
        var waiting = Campaign(await StoreAsync(), waiter);
        await UntilWaiting(1);

        await Admin.ExecuteAsync("FLUSHALL");
        var unaware = await StoreAsync();
        var between = await Acquire(unaware, CreateCandidacy("node-3", TimeSpan.FromMinutes(1)));
        // Restore the queue entry, as the waiter's next heartbeat would.
        await Admin.SortedSetAddAsync(Key("line"), waiter.Id.ToString(), 0);
        await unaware.ReleaseAsync(between.Term, TestCancellation);

        var after = await waiting.WaitAsync(WaitTimeout);
        AssertWaited(after, before.AnchoredAt, leaseDuration);
        Assert.True(after.Term.Token > between.Term.Token);
    }

    [Fact]
    public async Task A_candidate_does_not_wait_for_an_observed_term_to_expire_if_a_later_term_was_released()
    {
        var store = await StoreAsync();
        var older = await Acquire(store, CreateCandidacy("node-1"));
        await store.ReleaseAsync(older.Term, TestCancellation);
        var newer = await Acquire(store, CreateCandidacy("node-2"));
        await store.ReleaseAsync(newer.Term, TestCancellation);
        var informed = CreateCandidacy("node-3");
        var leader = new Leader("node-1", older.Term.Candidate.Incarnation, null, older.Term.Token, default);
        informed.Saw(new Sighting(leader, BootClock.Instance.After(TimeSpan.FromMinutes(1))));
        await Campaign(await StoreAsync(), informed).WaitAsync(WaitTimeout);
    }

    [Theory]
    [InlineData("term")]
    [InlineData("fence")]
    public async Task Fencing_tokens_keep_increasing_after_the_term_key_or_the_fence_key_is_evicted(string evicted)
    {
        var store = await StoreAsync();
        var informed = CreateCandidacy("node-1");
        informed.SawToken(FencingToken.Max / 2);
        var before = await Acquire(store, informed);
        await Admin.KeyDeleteAsync(Key(evicted));
        await store.ReleaseAsync(before.Term, TestCancellation);
        var after = await Acquire(store, CreateCandidacy("node-2"));
        Assert.True(after.Term.Token > before.Term.Token);
    }

    [Fact]
    public async Task A_lease_that_is_granted_after_its_campaign_was_canceled_is_released()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        var store = await WarmStoreAsync(dedicated.ConnectionString);
        using var cancellation = new CancellationTokenSource();

        await admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        var abandoned = store.AcquireAsync(CreateCandidacy("node-1"), cancellation.Token).AsTask();
        await admin.UntilClientBlockedAsync();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned.WaitAsync(WaitTimeout));
        await admin.ExecuteAsync("CLIENT", "UNPAUSE");

        await Acquire(await StoreAsync(dedicated.ConnectionString), CreateCandidacy("node-2")).WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task Scripts_are_sent_again_after_the_script_cache_is_flushed()
    {
        var store = await StoreAsync();
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await Admin.ExecuteAsync("SCRIPT", "FLUSH");
        Assert.Equal(
            RenewAnswer.Renewed, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), TestCancellation));
        await store.WriteAsync(grant.Term, "key", "value", TestCancellation);
    }

    [Fact]
    public async Task An_observer_fails_when_its_connection_closes_and_can_observe_again()
    {
        var store = await StoreAsync();
        var grant = await Acquire(await StoreAsync(), CreateCandidacy("node-1"));
        await using var watching = store.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator();
        Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        var next = watching.MoveNextAsync().AsTask();
        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "pubsub");
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(() => next.WaitAsync(WaitTimeout));
        Assert.Contains($"127.0.0.1:{Server.Port}", error.Message, StringComparison.Ordinal);

        await using var restarted = store.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator();
        Assert.True(await restarted.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        Assert.Equal(grant.Term.Token, restarted.Current.Leader?.Term);
    }

    [Fact]
    public async Task An_evicted_lease_fails_renewal_and_is_not_acquired_by_a_waiter_before_its_known_expiry()
    {
        var leaseDuration = TestLeases.ForDirectCalls;
        var store = await WarmStoreAsync();
        var before = await Acquire(store, CreateCandidacy("node-1", leaseDuration));
        var waiting = Campaign(await StoreAsync(), CreateCandidacy("node-2", leaseDuration));
        await UntilWaiting(1);
        await Admin.KeyDeleteAsync(Key("seat"));
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(before.Term, leaseDuration, TestCancellation));
        var after = await waiting.WaitAsync(WaitTimeout);
        AssertWaited(after, before.AnchoredAt, leaseDuration);
    }

    [Fact]
    public async Task A_server_out_of_memory_allows_renewal_and_handover_but_rejects_a_new_candidate()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        var store = await WarmStoreAsync(dedicated.ConnectionString);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var waiting = Campaign(store, CreateCandidacy("node-2"));
        await Until(async () => await admin.SortedSetLengthAsync(Key("line")) == 1, "the follower is in the queue");
        await admin.ExecuteAsync("CONFIG", "SET", "maxmemory", 1);
        Assert.Equal(
            RenewAnswer.Renewed, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), TestCancellation));
        var error =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-3")));
        Assert.Contains("out of memory", error.Message, StringComparison.Ordinal);
        await store.ReleaseAsync(grant.Term, TestCancellation);
        Assert.Equal("node-2", (await waiting.WaitAsync(WaitTimeout)).Term.Candidate.NodeId);
    }

    [Fact]
    public async Task A_term_survives_a_server_restart_that_keeps_the_data()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        await admin.ExecuteAsync("CONFIG", "SET", "appendfsync", "always");
        var store = await StoreAsync(dedicated.ConnectionString + ",abortConnect=false");
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        dedicated.Kill();
        await dedicated.RestartAsync(keepData: true);
        await Until(
            async () => await TryRenewAsync(store, grant.Term) == RenewAnswer.Renewed,
            "the term is renewed on the new server");
    }
}
