using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>Notifications with a channel prefix, and on a server that refuses them.</summary>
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
        await using var observer = store.ObserveAsync(Election, Ending).GetAsyncEnumerator();
        Assert.True(await observer.MoveNextAsync().AsTask().WaitAsync(Bound));
        var first = await Acquire(store, DisconnectAware("node-1"));
        var waiting = Campaign(await StoreAsync(user), Stand("node-2"));
        await UntilWaiting(1);

        // This renewal removes candidates without a subscription from the queue.
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(first.Term, LongLease, Ending));
        Assert.Equal(1, await WaitingAsync());
        await store.ReleaseAsync(first.Term, Ending);

        var second = await waiting.WaitAsync(Bound);
        while (observer.Current.Leader?.Term != second.Term.Token)
            Assert.True(await observer.MoveNextAsync().AsTask().WaitAsync(Bound));
    }

    [Fact]
    public async Task With_a_channel_prefix_a_disconnected_leader_is_replaced_before_its_lease_expires()
    {
        var user = await UserAsync("resetchannels &app:*") + ",channelPrefix=app:";
        var store = await StoreAsync(user);
        var first = await Acquire(store, DisconnectAware("node-1"));
        var channel = RedisKeys.Leads($"app:election:0:{Election}:", first.Term.Token);
        await Until(async () => (long)(await Admin.ExecuteAsync("PUBSUB", "NUMSUB", channel))[1] == 1, "the leader subscribes");
        var waiting = Campaign(await StoreAsync(user), DisconnectAware("node-2"));
        await Admin.UntilLookedAsync(times: 2);

        await store.DisposeAsync();

        await waiting.WaitAsync(Bound);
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

        var grant = (string[])(await calls.SeatAsync(RedisScript.Acquire, Election, $"{id}", acquire, Bound, Ending))!;

        Assert.Equal("granted", grant[0]);
        var term = new Term(Election, id, (long)await Admin.HashGetAsync(Key("term"), "token"));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, Ending));
        await Admin.SortedSetAddAsync(Key("line"), "node-2#1", 0);
        await store.ReleaseAsync(term, Ending);
        // The successor was not notified, so the lease stays reserved until it polls.
        Assert.Equal("reserved:node-2#1", await Admin.StringGetAsync(Key("seat")));
        Assert.True(await Admin.KeyTimeToLiveAsync(Key("seat")) > LongLease / 2);
        await Admin.StringSetAsync(Key("seat"), $"reserved:{id}", LongLease);
        await store.LeaveAsync(Election, id, Ending);
        Assert.False(await Admin.KeyExistsAsync(Key("seat")));
    }

    [Fact]
    public async Task Without_notifications_a_follower_acquires_a_released_lease_when_it_would_have_expired()
    {
        var store = await StoreAsync(await UserAsync("-publish"));
        var first = await AcquireOnceBack(store, () => Stand("node-1", TimeSpan.FromSeconds(3)), "did not respond");
        var waiting = Campaign(store, Stand("node-2"));
        await Until(async () => waiting.IsCompleted || await WaitingAsync() == 1, "the follower waits");

        await store.ReleaseAsync(first.Term, Ending);

        Assert.True((await waiting.WaitAsync(Bound)).Term.Token > first.Term.Token);
    }

    private Candidacy DisconnectAware(string node) =>
        new(Election, new CandidateId(node, "1"), LongLease) { ReplacesDisconnected = true };

    private async Task<string> UserAsync(string restriction)
    {
        var user = Guid.NewGuid().ToString("N");
        await Admin.ExecuteAsync("ACL", [.. $"SETUSER {user} on >secret ~* &* +@all {restriction}".Split(' ')]);
        return $"127.0.0.1:{Server.Port},user={user},password=secret";
    }
}
