using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>Tests a full server that evicts keys with an expiry, which the lease is.</summary>
public sealed class EvictedLeaseTests : RespServerTests
{
    private static readonly TimeSpan LeaseDuration = TestLeases.ForDirectCalls;

    [Fact]
    public async Task A_candidate_that_never_saw_the_leader_waits_for_an_evicted_lease_to_expire()
    {
        var server = await StartAsync(new ConfiguredRedis("maxmemory-policy volatile-lru"));
        var newcomer = await StoreAsync(server.Address);
        var before = await Acquire(await StoreAsync(server.Address), CreateCandidacy("node-1", LeaseDuration));
        await EvictLeaseAsync(server);

        var after = await Acquire(newcomer, CreateCandidacy("node-2"));

        AssertWaited(after, before.AnchoredAt, LeaseDuration);
    }

    [Fact]
    public async Task An_evicted_lease_lasts_until_its_last_renewal_expires()
    {
        var server = await StartAsync(new ConfiguredRedis("maxmemory-policy volatile-ttl"));
        var leader = await StoreAsync(server.Address);
        var newcomer = await StoreAsync(server.Address);
        var before = await Acquire(leader, CreateCandidacy("node-1", LeaseDuration));
        var renewedAt = Clock.GetTimestamp();
        Assert.Equal(RenewAnswer.Renewed, await leader.RenewAsync(before.Term, LeaseDuration * 2, TestCancellation));
        await EvictLeaseAsync(server);

        var after = await Acquire(newcomer, CreateCandidacy("node-2"));

        AssertWaited(after, renewedAt, LeaseDuration * 2);
    }

    [Fact]
    public async Task A_leader_that_lost_its_lease_to_eviction_acquires_the_next_one_without_waiting()
    {
        var server = await StartAsync(new ConfiguredRedis("maxmemory-policy volatile-lru"));
        var store = await StoreAsync(server.Address);
        var candidacy = CreateCandidacy("node-1", TimeSpan.FromHours(1));
        var before = await Acquire(store, candidacy);
        await EvictLeaseAsync(server);
        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(before.Term, LongLease, TestCancellation));

        var after = await Acquire(store, candidacy);

        Assert.True(after.Term.Token > before.Term.Token);
    }

    /// <summary>Stored data can have a later term than the copy of the last lease.</summary>
    [Fact]
    public async Task The_lease_of_an_earlier_term_does_not_delay_a_candidate()
    {
        var server = await StartAsync(new ConfiguredRedis());
        var store = await StoreAsync(server.Address);
        var earlier = await Acquire(store, CreateCandidacy("node-1", TimeSpan.FromHours(1)));
        await store.ReleaseAsync(earlier.Term, TestCancellation);
        var expired = earlier.Term.Token + 1;
        await server.SendAsync($"HSET {Key("term")} token {expired} released {expired - 2}");

        var after = await Acquire(store, CreateCandidacy("node-2"));

        Assert.True(after.Term.Token > expired);
    }

    /// <summary>The server rounds to milliseconds.</summary>
    private static void AssertWaited(Grant grant, long since, TimeSpan duration) => Assert.InRange(
        Clock.GetElapsedTime(since, grant.AnchoredAt), duration - TimeSpan.FromMilliseconds(2), TimeSpan.MaxValue);

    private async Task EvictLeaseAsync(RespServer server)
    {
        await server.SendAsync("CONFIG SET maxmemory 1");
        await server.UntilRespondsAsync($"EXISTS {Key("seat")}", ":0");
        await server.SendAsync("CONFIG SET maxmemory 100mb");
    }
}
