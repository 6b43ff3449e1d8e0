using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>
/// Tests pub/sub notifications with a channel prefix, and on a Redis server that refuses to publish them.
/// </summary>
public sealed class NotificationTests(RedisServer server) : RedisTests(server)
{
    [Theory]
    [InlineData("app:")]
    [InlineData("a|b%")]
    public async Task With_a_channel_prefix_observers_and_the_next_candidate_are_notified(string prefix)
    {
        // The user can access only prefixed channels, so a channel without the prefix would be denied.
        var user = await UserAsync($"resetchannels &{prefix}*") + $",channelPrefix={prefix}";
        var store = await StoreAsync(user);
        await using var observer = store.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator();
        Assert.True(await observer.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        var first = await Acquire(store, DisconnectAware("node-1"));
        var waiting = Campaign(await StoreAsync(user), CreateCandidacy("node-2"));
        await UntilWaiting(1);

        // This renewal removes candidates without a subscription from the queue.
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(first.Term, LongLease, TestCancellation));
        Assert.Equal(1, await WaitingAsync());
        await store.ReleaseAsync(first.Term, TestCancellation);

        var second = await waiting.WaitAsync(WaitTimeout);
        while (observer.Current.Leader?.Term != second.Term.Token)
            Assert.True(await observer.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
    }

    [Fact]
    public async Task With_a_channel_prefix_a_disconnected_leader_is_replaced_before_its_lease_expires()
    {
        var user = await UserAsync("resetchannels &app:*") + ",channelPrefix=app:";
        var store = await StoreAsync(user);
        var first = await Acquire(store, DisconnectAware("node-1"));
        var channel = RedisKeys.LeaderChannel($"app:election:0:{Election}:", first.Term.Token);
        await Until(
            async () => (long)(await Admin.ExecuteAsync("PUBSUB", "NUMSUB", channel))[1] == 1, "the leader subscribes");
        var waiting = Campaign(await StoreAsync(user), DisconnectAware("node-2"));
        await Admin.UntilPolledAsync(times: 2);

        await store.DisposeAsync();

        await waiting.WaitAsync(WaitTimeout);
    }

    [Theory]
    [InlineData("-publish")]
    [InlineData("resetchannels &*:news")]
    public async Task A_refused_notification_fails_no_operation(string restriction)
    {
        var store = await StoreAsync(await UserAsync(restriction));
        var calls = new RedisCalls(await ConnectAsync(await UserAsync(restriction)), Clock);
        RedisValue[] acquire = [0, 60_000, 0, "", 0, "", 0];
        var id = new CandidateId("node-1", "1");

        var grant = (string[])(await calls.RunLeaseScriptAsync(
            RedisScript.Acquire, Election, $"{id}", acquire, WaitTimeout, TestCancellation))!;

        Assert.Equal("granted", grant[0]);
        var term = new Term(Election, id, (long)await Admin.HashGetAsync(Key("term"), "token"));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, TestCancellation));
        await Admin.SortedSetAddAsync(Key("line"), "node-2#1", 0);
        await store.ReleaseAsync(term, TestCancellation);
        // The successor was not notified, so the lease stays reserved until it polls.
        Assert.Equal("reserved:node-2#1", await Admin.StringGetAsync(Key("seat")));
        Assert.True(await Admin.KeyTimeToLiveAsync(Key("seat")) > LongLease / 2);
        await Admin.StringSetAsync(Key("seat"), $"reserved:{id}", LongLease);
        await store.LeaveAsync(Election, id, TestCancellation);
        Assert.False(await Admin.KeyExistsAsync(Key("seat")));
    }

    [Fact]
    public async Task Without_notifications_a_follower_acquires_a_released_lease_when_it_would_have_expired()
    {
        var store = await StoreAsync(await UserAsync("-publish"));
        var first = await AcquireWhenAvailable(
            store, () => CreateCandidacy("node-1", TimeSpan.FromSeconds(3)), "did not respond");
        var waiting = Campaign(store, CreateCandidacy("node-2"));
        await Until(async () => waiting.IsCompleted || await WaitingAsync() == 1, "the follower waits");

        await store.ReleaseAsync(first.Term, TestCancellation);

        Assert.True((await waiting.WaitAsync(WaitTimeout)).Term.Token > first.Term.Token);
    }

    private Candidacy DisconnectAware(string node) =>
        new(Election, new CandidateId(node, "1"), LongLease) { FailoverOnDisconnect = true };

    private async Task<string> UserAsync(string restriction)
    {
        var user = Guid.NewGuid().ToString("N");
        await Admin.ExecuteAsync("ACL", [.. $"SETUSER {user} on >secret ~* &* +@all {restriction}".Split(' ')]);
        return $"127.0.0.1:{Server.Port},user={user},password=secret";
    }
}
