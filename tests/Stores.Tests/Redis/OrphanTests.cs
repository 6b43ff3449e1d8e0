using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>
/// An orphaned term, whose grant never reached its candidate, is reclaimed with a new token, and only by the same
/// incarnation.
/// </summary>
public sealed class OrphanTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task A_request_that_the_server_runs_after_its_deadline_acquires_nothing()
    {
        var (store, lease) = (await TaughtStoreAsync(), TestLeases.ForDirectCalls);
        var held = await Acquire(store, Stand("leader", lease));
        var asked = Clock.GetTimestamp();
        var waiting = Campaign(store, Stand("follower", lease));
        await UntilWaiting(1);
        // The follower overestimates the server's clock by its request's latency, and timers are imprecise.
        var doubt = Clock.GetElapsedTime(asked) + TimeSpan.FromMilliseconds(20);

        await Admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        try
        {
            await Admin.UntilHeldBackAsync();
            await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting.WaitAsync(Bound));
            await Task.Delay(doubt);
        }
        finally
        {
            await Admin.ExecuteAsync("CLIENT", "UNPAUSE");
        }

        await AnsweredAsync([store]);
        Assert.Equal(held.Term.Token, (long)await Admin.HashGetAsync(Key("term"), "token"));
    }

    [Fact]
    public async Task A_request_rejected_because_the_server_clock_jumped_ahead_is_retried_immediately()
    {
        var calls = new RedisCalls(await ConnectAsync(), Clock);
        calls.ServerClock.Hear(1, Clock.GetTimestamp());
        var place = new RedisPlaceInLine(calls, Clock, null, Stand("node-1"));
        Assert.Null(await place.TakeAsync(Ending));
        Assert.Equal(Prospect.Now, await place.LookAsync(Ending));
        Assert.NotNull(await place.TakeAsync(Ending));
    }

    [Fact]
    public async Task A_late_grant_of_an_abandoned_attempt_neither_leads_nor_ends_the_reclaimed_term()
    {
        var (own, admin) = await AnotherServerAsync();
        await TaughtStoreAsync(own.ConnectionString);
        // Use a new store, which does not know the server's clock yet. Otherwise the server would reject the late
        // request.
        var store = await StoreAsync(own.ConnectionString);
        var candidacy = Stand("node-1", TestLeases.ForDirectCalls);
        await admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, candidacy));
        var again = Campaign(store, candidacy);
        await admin.ExecuteAsync("CLIENT", "UNPAUSE");
        var grant = await again.WaitAsync(Bound);
        // The late response is handled before these renewals complete.
        for (var renewal = 0; renewal < 3; renewal++)
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, LongLease, Ending));
        Assert.Equal($"{grant.Term.Token}:{candidacy.Id}", (string?)await admin.StringGetAsync(Key("seat")));
        await store.ReleaseAsync(grant.Term, Ending);
    }

    /// <summary>The late response races with the new attempt, so repetition covers more orders.</summary>
    [Fact]
    [FullTier]
    public async Task A_late_grant_is_harmless_in_repeated_runs()
    {
        for (var round = 0; round < 4; round++)
            await A_late_grant_of_an_abandoned_attempt_neither_leads_nor_ends_the_reclaimed_term();
    }

    [Fact]
    public async Task A_delayed_copy_of_a_reclaim_request_does_not_replace_the_newer_term()
    {
        var store = await StoreAsync();
        var candidacy = Stand("node-1");
        var orphan = await Acquire(store, candidacy);
        var reclaimed = await Acquire(store, candidacy);
        Assert.True(reclaimed.Term.Token > orphan.Term.Token);

        var calls = new RedisCalls(await ConnectAsync(), BootClock.Instance);
        RedisValue[] late = [0, 60_000, 0, 0, orphan.Term.Token, "", 0];
        var answer = (string[])(await calls.SeatAsync(RedisScript.Acquire, Election, candidacy.Id.ToString(), late, Bound, Ending))!;

        Assert.NotEqual("granted", answer[0]);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(reclaimed.Term, TimeSpan.FromMinutes(1), Ending));
    }

    [Fact]
    public async Task Tokens_above_2_to_the_46_are_stored_and_published_with_all_digits()
    {
        var store = await StoreAsync();
        var remembering = Stand("node-1");
        const long Seen = FencingToken.Max - 1000;
        remembering.SawToken(Seen);
        await using var watching = (await StoreAsync()).ObserveAsync(Election, Ending).GetAsyncEnumerator();
        Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(Bound));
        var grant = await Acquire(store, remembering);

        Assert.Equal(Seen + 1, grant.Term.Token);
        Assert.Equal($"{Seen + 1}:{remembering.Id}", (string?)await Admin.StringGetAsync(Key("seat")));
        Assert.Equal($"{Seen + 1}:{remembering.Id}", (string?)await Admin.StringGetAsync(Key("fence")));
        Assert.Equal($"{Seen + 1}", (string?)await Admin.HashGetAsync(Key("term"), "token"));
        while (watching.Current.Leader is null)
            Assert.True(await watching.MoveNextAsync().AsTask().WaitAsync(Bound));
        Assert.Equal(Seen + 1, watching.Current.Leader.Term);
        await store.ReleaseAsync(grant.Term, Ending);
        Assert.Equal(Seen + 2, (await Acquire(store, Stand("node-2"))).Term.Token);
    }
}
