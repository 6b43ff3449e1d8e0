using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// An orphaned term, which was granted but whose response never reached the candidate, is reclaimed with a new fencing
/// token, and only by the same incarnation.
/// </summary>
public sealed class OrphanTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task An_acquire_request_that_the_server_runs_after_its_deadline_acquires_no_lease()
    {
        var (store, leaseDuration) = (await WarmStoreAsync(), TestLeases.ForDirectCalls);
        var held = await Acquire(store, CreateCandidacy("leader", leaseDuration));
        var requestedAt = Clock.GetTimestamp();
        var waiting = Campaign(store, CreateCandidacy("follower", leaseDuration));
        await UntilWaiting(1);
        // The follower overestimates the server's clock by its request's latency, and timers are imprecise.
        var uncertainty = Clock.GetElapsedTime(requestedAt) + TimeSpan.FromMilliseconds(20);

        await Admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        try
        {
            await Admin.UntilClientBlockedAsync();
            await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting.WaitAsync(WaitTimeout));
            await Task.Delay(uncertainty);
        }
        finally
        {
            await Admin.ExecuteAsync("CLIENT", "UNPAUSE");
        }

        await FlushRequestsAsync([store]);
        Assert.Equal(held.Term.Token, (long)await Admin.HashGetAsync(Key("term"), "token"));
    }

    [Fact]
    public async Task A_request_rejected_because_the_server_clock_jumped_ahead_is_retried_immediately()
    {
        var calls = new RedisCalls(await ConnectAsync(), Clock);
        calls.ServerClock.Update(1, Clock.GetTimestamp());
        var entry = new RedisQueueEntry(calls, Clock, null, CreateCandidacy("node-1"));
        Assert.Null(await entry.TryAcquireAsync(TestCancellation));
        Assert.Equal(AcquireWindow.Now, await entry.GetAcquireWindowAsync(TestCancellation));
        Assert.NotNull(await entry.TryAcquireAsync(TestCancellation));
    }

    [Fact]
    public async Task A_late_grant_of_an_abandoned_attempt_neither_leads_nor_ends_the_reclaimed_term()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        await WarmStoreAsync(dedicated.ConnectionString);
        // Use a new store, which does not know the server's clock yet. Otherwise the server would reject the delayed
        // acquire request as past its deadline.
        var store = await StoreAsync(dedicated.ConnectionString);
        var candidacy = CreateCandidacy("node-1", TestLeases.ForDirectCalls);
        await admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, candidacy));
        var again = Campaign(store, candidacy);
        await admin.ExecuteAsync("CLIENT", "UNPAUSE");
        var grant = await again.WaitAsync(WaitTimeout);
        // The late response to the abandoned acquire request is handled before these renewals complete.
        for (var renewal = 0; renewal < 3; renewal++)
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, TestCancellation));
        Assert.Equal($"{grant.Term.Token}:{candidacy.Id}", (string?)await admin.StringGetAsync(Key("seat")));
        await store.ReleaseAsync(grant.Term, TestCancellation);
    }

    /// <summary>
    /// The late response to an abandoned acquisition races with the next attempt, so repetition covers more
    /// interleavings.
    /// </summary>
    [Fact]
    public async Task A_late_lease_grant_for_an_abandoned_attempt_is_harmless_in_repeated_runs()
    {
        for (var attempt = 0; attempt < 4; attempt++)
            await A_late_grant_of_an_abandoned_attempt_neither_leads_nor_ends_the_reclaimed_term();
    }

    [Fact]
    public async Task A_delayed_copy_of_a_request_to_reclaim_an_orphaned_term_does_not_replace_the_newer_term()
    {
        var store = await StoreAsync();
        var candidacy = CreateCandidacy("node-1");
        var orphan = await Acquire(store, candidacy);
        var reclaimed = await Acquire(store, candidacy);
        Assert.True(reclaimed.Term.Token > orphan.Term.Token);

        var calls = new RedisCalls(await ConnectAsync(), BootClock.Instance);
        RedisValue[] late = [0, 60_000, 0, 0, orphan.Term.Token, "", 0];
        var response = (string[])(await calls.RunLeaseScriptAsync(
            RedisScript.Acquire, Election, candidacy.Id.ToString(), late, WaitTimeout, TestCancellation))!;

        Assert.NotEqual("granted", response[0]);
        Assert.Equal(
            RenewAnswer.Renewed, await store.RenewAsync(reclaimed.Term, TimeSpan.FromMinutes(1), TestCancellation));
    }

    [Fact]
    public async Task Fencing_tokens_above_2_to_the_46_are_stored_and_published_with_all_digits()
    {
        var store = await StoreAsync();
        var informed = CreateCandidacy("node-1");
        const long Seen = FencingToken.Max - 1000;
        informed.SawToken(Seen);
        await using var watching = (await StoreAsync()).ObserveAsync(Election, TestCancellation).GetAsyncEnumerator();
        Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        var grant = await Acquire(store, informed);

        Assert.Equal(Seen + 1, grant.Term.Token);
        Assert.Equal($"{Seen + 1}:{informed.Id}", (string?)await Admin.StringGetAsync(Key("seat")));
        Assert.Equal($"{Seen + 1}:{informed.Id}", (string?)await Admin.StringGetAsync(Key("fence")));
        Assert.Equal($"{Seen + 1}", (string?)await Admin.HashGetAsync(Key("term"), "token"));
        while (watching.Current.Leader is null)
            Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        Assert.Equal(Seen + 1, watching.Current.Leader.Term);
        await store.ReleaseAsync(grant.Term, TestCancellation);
        Assert.Equal(Seen + 2, (await Acquire(store, CreateCandidacy("node-2"))).Term.Token);
    }
}
