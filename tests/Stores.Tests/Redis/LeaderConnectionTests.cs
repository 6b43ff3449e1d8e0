using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Redis;

/// <summary>Tests a leader whose Redis server is slow or closes its connection.</summary>
public sealed class LeaderConnectionTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task If_the_server_delays_an_acquisition_the_trust_window_starts_when_the_request_was_sent()
    {
        var (dedicated, admin) = await StartDedicatedServerAsync();
        var store = await WarmStoreAsync(dedicated.ConnectionString);
        await admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        var campaign = Campaign(store, CreateCandidacy("node-1"));
        await admin.UntilClientBlockedAsync();
        var blockedAt = BootClock.Instance.GetTimestamp();
        await admin.ExecuteAsync("CLIENT", "UNPAUSE");
        Assert.True(
            (await campaign.WaitAsync(WaitTimeout)).AnchoredAt <= blockedAt,
            "The grant was anchored at the response instead of the request.");
    }

    [Fact]
    public async Task A_leader_renews_immediately_when_its_connection_is_lost_and_when_it_is_restored()
    {
        var store = await StoreAsync();
        var renewRequests = 0;
        await Acquire(store, CreateCandidacy("node-1", renewNow: () => Interlocked.Increment(ref renewRequests)));
        Assert.Equal(0, renewRequests);
        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
        // The disconnect alone can cause one renewal request, so wait for a second.
        await Until(
            () => Volatile.Read(ref renewRequests) >= 2, "a renewal is requested on disconnect and again on reconnect");
    }

    [Fact]
    public async Task A_disconnect_does_not_request_a_renewal_of_a_released_term()
    {
        var store = await StoreAsync();
        var renewRequests = 0;
        var released =
            await Acquire(store, CreateCandidacy("node-1", renewNow: () => Interlocked.Increment(ref renewRequests)));
        await store.ReleaseAsync(released.Term, TestCancellation);
        var renewed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Acquire(store, CreateCandidacy("node-2", renewNow: () => renewed.TrySetResult()));
        await Admin.ExecuteAsync("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
        await renewed.Task.WaitAsync(WaitTimeout);
        Assert.Equal(0, renewRequests);
    }
}
