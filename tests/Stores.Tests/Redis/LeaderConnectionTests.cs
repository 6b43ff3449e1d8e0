using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>A leader whose server is slow, or breaks its connection.</summary>
public sealed class LeaderConnectionTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task A_grant_that_the_server_held_back_is_anchored_at_its_sending()
    {
        var (own, admin) = await AnotherServerAsync();
        var store = await TaughtStoreAsync(own.ConnectionString);
        await admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        var campaign = Campaign(store, Stand("node-1"));
        await admin.UntilHeldBackAsync();
        var heldBack = BootClock.Instance.GetTimestamp();
        await admin.ExecuteAsync("CLIENT", "UNPAUSE");
        Assert.True((await campaign.WaitAsync(Bound)).AnchoredAt <= heldBack, "anchored at the answer");
    }

    [Fact]
    public async Task A_leader_renews_at_once_when_its_connection_breaks_and_when_it_is_back()
    {
        var store = await StoreAsync();
        var doubts = 0;
        await Acquire(store, Stand("node-1", renewNow: () => Interlocked.Increment(ref doubts)));
        Assert.Equal(0, doubts);
        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
        // Two connections, for requests and for messages: a single doubt may come from the break alone.
        await Until(() => Volatile.Read(ref doubts) >= 2, "it doubts at the break and again at the return");
    }

    [Fact]
    public async Task A_released_term_is_renewed_by_no_broken_connection()
    {
        var store = await StoreAsync();
        var doubts = 0;
        var over = await Acquire(store, Stand("node-1", renewNow: () => Interlocked.Increment(ref doubts)));
        await store.ReleaseAsync(over.Term, Ending);
        var renewed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Acquire(store, Stand("node-2", renewNow: () => renewed.TrySetResult()));
        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
        await renewed.Task.WaitAsync(Bound);
        Assert.Equal(0, doubts);
    }
}
