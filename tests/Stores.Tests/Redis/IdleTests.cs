using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>Waiting candidates are notified instead of polling.</summary>
[FullTier]
public sealed class IdleTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task A_follower_sends_one_request_per_lease_duration_including_its_heartbeat()
    {
        const int Followers = 4;
        var lease = TimeSpan.FromSeconds(3);
        var leading = await TaughtStoreAsync();
        var held = await Acquire(leading, Stand("leader"));
        var store = await TaughtStoreAsync();
        var candidates = Enumerable.Range(0, Followers)
            .Select(i => new Candidate(Election, store, new ElectionOptions { NodeId = $"node-{i}", LeaseDuration = lease })).ToArray();
        foreach (var candidate in candidates)
            await candidate.StartAsync();
        await UntilWaiting(Followers);
        await Until(async () => (await store.ListAsync(Election, Ending)).Count == Followers, "all followers have joined");
        await ForgetRequestsAsync();

        var clock = BootClock.Instance;
        var started = clock.GetTimestamp();
        var renewals = 0;
        using var cadence = new PeriodicTimer(lease / 10, clock);
        while (clock.GetElapsedTime(started) < lease * 2)
        {
            Assert.Equal(RenewAnswer.Renewed, await leading.RenewAsync(held.Term, lease, Ending));
            renewals++;
            await cadence.WaitForNextTickAsync();
        }

        var requests = await ScriptRequestsAsync() - renewals;
        Assert.InRange(requests, Followers, Followers * Math.Ceiling(clock.GetElapsedTime(started) / lease + 1));
        await Task.WhenAll(candidates.Select(c => c.StopAsync())).WaitAsync(Bound);
    }

    [Fact]
    public async Task Without_notifications_a_waiter_retries_only_when_the_known_expiry_passes()
    {
        var lease = TimeSpan.FromSeconds(1);
        var store = await TaughtStoreAsync();
        await Acquire(store, Stand("leader", lease));
        var waiting = Campaign(await StoreAsync(), Stand("waiting", lease));
        await UntilWaiting(1);
        await ForgetRequestsAsync();
        var asked = await Admin.KeyTimeToLiveAsync(Key("seat"));

        // Extend the lease directly, so that no renewal message is published.
        await Admin.KeyExpireAsync(Key("seat"), TimeSpan.FromSeconds(3));
        await Until(async () => await ScriptRequestsAsync() > 0, "the waiter retries at the last known expiry");
        Assert.True(asked <= lease);
        await waiting.WaitAsync(Bound);
        Assert.InRange(await ScriptRequestsAsync(), 2, 3);
    }
}
