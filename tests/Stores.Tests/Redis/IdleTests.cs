using AspireElection.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Tests.Redis;

/// <summary>Waiting candidates are notified instead of polling.</summary>
[Suite(TestSuite.Timing)]
public sealed class IdleTests(RedisServer server) : RedisTests(server)
{
    [Fact]
    public async Task A_follower_sends_one_request_per_lease_duration_including_its_heartbeat()
    {
        const int Followers = 4;
        var leaseDuration = TimeSpan.FromSeconds(3);
        var leading = await WarmStoreAsync();
        var held = await Acquire(leading, CreateCandidacy("leader"));
        var store = await WarmStoreAsync();
        var candidates = Enumerable.Range(0, Followers)
            .Select(i =>
                new Candidate(
                    Election, store, new ElectionOptions { NodeId = $"node-{i}", LeaseDuration = leaseDuration }))
            .ToArray();
        foreach (var candidate in candidates)
            await candidate.StartAsync();
        await UntilWaiting(Followers);
        await Until(
            async () => (await store.ListAsync(Election, TestCancellation)).Count == Followers,
            "all followers have joined");
        await ResetCommandStatsAsync();

        var clock = BootClock.Instance;
        var started = clock.GetTimestamp();
        var renewals = 0;
        using var cadence = new PeriodicTimer(leaseDuration / 10, clock);
        while (clock.GetElapsedTime(started) < leaseDuration * 2)
        {
            Assert.Equal(RenewAnswer.Renewed, await leading.RenewAsync(held.Term, leaseDuration, TestCancellation));
            renewals++;
            await cadence.WaitForNextTickAsync();
        }

        var requests = await ScriptRequestsAsync() - renewals;
        Assert.InRange(
            requests, Followers, Followers * Math.Ceiling(clock.GetElapsedTime(started) / leaseDuration + 1));
        await Task.WhenAll(candidates.Select(c => c.StopAsync())).WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task Without_notifications_a_waiter_retries_only_when_the_last_known_lease_expiry_passes()
    {
        var leaseDuration = TimeSpan.FromSeconds(1);
        var store = await WarmStoreAsync();
        await Acquire(store, CreateCandidacy("leader", leaseDuration));
        var waiting = Campaign(await StoreAsync(), CreateCandidacy("waiting", leaseDuration));
        await UntilWaiting(1);
        await ResetCommandStatsAsync();
        var remaining = await Admin.KeyTimeToLiveAsync(Key("seat"));

        // Extend the lease directly, so that no renewal message is published.
        await Admin.KeyExpireAsync(Key("seat"), TimeSpan.FromSeconds(3));
        await Until(async () => await ScriptRequestsAsync() > 0, "the waiter retries at the last known expiry");
        Assert.True(remaining <= leaseDuration);
        await waiting.WaitAsync(WaitTimeout);
        Assert.InRange(await ScriptRequestsAsync(), 2, 3);
    }
}
