using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>Tests a server whose clock was set back by an hour, which adds that time to every expiry.</summary>
public sealed class ClockSetBackTests(RedisServer server) : RedisTests(server)
{
    private static readonly TimeSpan LeaseDuration = TestLeases.ForDirectCalls;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dead_leader_is_replaced_but_not_before_its_own_lease_duration_has_passed(bool isEvicted)
    {
        var before = await Acquire(await StoreAsync(), CreateCandidacy("node-1", LeaseDuration));
        await SetClockBackAsync();
        if (isEvicted)
            await Admin.KeyDeleteAsync(Key("seat"));

        var after = await Acquire(await StoreAsync(), CreateCandidacy("node-2", LeaseDuration / 2));

        AssertWaited(after, before.AnchoredAt, LeaseDuration);
    }

    [Fact]
    public async Task A_node_that_also_observes_the_lease_replaces_a_dead_leader()
    {
        await Acquire(await StoreAsync(), CreateCandidacy("node-1", LeaseDuration));
        await SetClockBackAsync();

        var options = new ElectionOptions { NodeId = "node-2", LeaseDuration = LeaseDuration };
        await using var candidate = new Candidate(Election, await StoreAsync(), options);

        await candidate.UntilLeadingAsync().WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task A_candidate_with_a_short_lease_does_not_shorten_a_lease_that_was_renewed_for_longer()
    {
        var leader = await StoreAsync();
        var term = (await Acquire(leader, CreateCandidacy("node-1", LeaseDuration))).Term;
        await leader.RenewAsync(term, TimeSpan.FromMinutes(10), TestCancellation);
        await SetClockBackAsync();

        _ = Acquire(await StoreAsync(), CreateCandidacy("node-2", LeaseDuration));
        await UntilWaiting(1);

        Assert.InRange((await Admin.KeyTimeToLiveAsync(Key("seat")))!.Value.TotalMinutes, 9, 10);
    }

    [Fact]
    public async Task A_dead_member_is_removed_although_its_last_heartbeat_is_in_the_future()
    {
        var store = await StoreAsync();
        await HeartbeatAsync("dead");
        await Admin.ScriptEvaluateAsync(
            """
            local member = redis.call('HGETALL', KEYS[1])
            local joined, heartbeat, rest = string.match(member[2], '^(%d+\n)(%d+)(.*)$')
            redis.call('HSET', KEYS[1], member[1], joined .. string.format('%.0f', heartbeat + 3600000) .. rest)
            """,
            [Key("members")]);
        await HeartbeatAsync("live");

        await store.RemoveStaleAsync(Election, TimeSpan.FromMinutes(5), TestCancellation);

        Assert.Equal("live", Assert.Single(await store.ListAsync(Election, TestCancellation)).Id.NodeId);

        async Task HeartbeatAsync(string node) => await store.HeartbeatAsync(
            new Member(Election, new CandidateId(node, "first"), Role.Follower, 0, null, 0), TestCancellation);
    }

    private async Task SetClockBackAsync() => await Admin.ScriptEvaluateAsync(
        """
        redis.call('PEXPIRE', KEYS[1], redis.call('PTTL', KEYS[1]) + 3600000)
        local expiry, lease = string.match(redis.call('HGET', KEYS[2], 'copy'), '^(%d+)(.*)$')
        redis.call('HSET', KEYS[2], 'copy', string.format('%.0f', expiry + 3600000) .. lease)
        """,
        [Key("seat"), Key("term")]);
}
