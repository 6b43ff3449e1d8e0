namespace AspireElection.Conformance;

/// <summary>Membership: heartbeats, the member list, and the removal of members.</summary>
public abstract partial class StoreConformance<TStore>
{
    /// <summary>A timeout long enough that a heartbeat that was just sent is not stale on a busy machine.</summary>
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task All_clients_list_members_ordered_by_priority_then_node_id_then_incarnation()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await Heartbeat(one, CreateMember("node-b", "x"));
        await Heartbeat(two, CreateMember("node-a", "z", priority: 1));
        await Heartbeat(two, CreateMember("node-b", "w"));
        await Heartbeat(one, CreateMember("node-B", "y"));
        var returned = await Heartbeat(one, CreateMember("node-c", "v", priority: 7));
        string[] expected = ["node-c#v", "node-a#z", "node-B#y", "node-b#w", "node-b#x"];
        Assert.Equal(expected, returned.Select(m => m.Id.ToString()));
        Assert.Equal(expected, (await List(two)).Select(m => m.Id.ToString()));
    }

    [Fact]
    public async Task A_heartbeat_updates_the_member_and_takes_its_timestamps_from_the_store_clock()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var self = CreateMember("node-1", "x") with
        {
            Joined = DateTimeOffset.MaxValue,
            LastHeartbeat = DateTimeOffset.MaxValue,
        };
        var joined = Assert.Single(await Heartbeat(one, self));
        Assert.InRange(joined.Joined, DateTimeOffset.UtcNow.AddMinutes(-1), DateTimeOffset.UtcNow.AddMinutes(1));
        Assert.InRange(joined.LastHeartbeat, joined.Joined, joined.Joined.AddMinutes(1));

        var changed = self with { Role = Role.Leader, Priority = -3, Address = null, Term = 1L << 52 };
        await Until(async () => Assert.Single(await Heartbeat(one, changed)).LastHeartbeat > joined.LastHeartbeat,
            "a heartbeat has a later timestamp than the previous one");
        var seen = Assert.Single(await List(two));
        Assert.Equal(changed with { Joined = joined.Joined, LastHeartbeat = seen.LastHeartbeat }, seen);
    }

    [Fact]
    public async Task Leaving_removes_only_that_incarnation_from_the_member_list()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await Heartbeat(one, CreateMember("node-1", "old"));
        await Heartbeat(two, CreateMember("node-1", "new"));
        await one.LeaveAsync(Election, new CandidateId("node-1", "old"), default).AsTask().WaitAsync(WaitTimeout);
        Assert.Equal("new", Assert.Single(await List(one)).Id.Incarnation);
        await one.LeaveAsync(Election, new CandidateId("node-1", "never"), default).AsTask().WaitAsync(WaitTimeout);
        Assert.Single(await List(two));
    }

    [Fact]
    public async Task Removing_stale_members_removes_only_those_whose_heartbeat_timed_out()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await RunUnlessStalledAsync(
            election => TryRemoveStaleMemberAsync(one, two, election),
            "the live member's heartbeat timed out before the stale member was removed");
    }

    /// <returns>False if the test process stalled for a whole node timeout, so both members were removed.</returns>
    private async Task<bool> TryRemoveStaleMemberAsync(IElectionStore one, IElectionStore two, string election)
    {
        var stale = CreateMember("node-1", "stale") with { Election = election };
        await Heartbeat(one, stale);
        Assert.Equal(0, await RemoveStale(two, election, TimeSpan.FromMinutes(1)));
        var (removed, sentAt) = (0, 0L);
        await Until(async () =>
        {
            sentAt = Clock.GetTimestamp();
            await Heartbeat(two, CreateMember("node-2", "alive") with { Election = election });
            return (removed += await RemoveStale(two, election, NodeTimeout)) > 0;
        }, "the stale member is removed");
        if (removed > 1 && Clock.GetElapsedTime(sentAt) >= NodeTimeout - ClockTolerance)
            return false;
        Assert.Equal(1, removed);
        Assert.Equal("alive", Assert.Single(await List(one, election)).Id.Incarnation);
        await Heartbeat(one, stale);
        Assert.Equal(2, (await List(two, election)).Count);
        return true;
    }

    [Fact]
    public async Task Each_election_has_a_separate_member_list()
    {
        var store = await OpenStoreAsync();
        await Heartbeat(store, CreateMember("node-1", "x"));
        Assert.Empty(await store.ListAsync(Election + "-2", default).AsTask().WaitAsync(WaitTimeout));
    }

    private Member CreateMember(string node, string incarnation, int priority = 0) => new(
        Election, new CandidateId(node, incarnation), Role.Follower, priority, $"http://127.0.0.1/{node}", 3);

    private static Task<IReadOnlyList<Member>> Heartbeat(IElectionStore store, Member self) =>
        store.HeartbeatAsync(self, default).AsTask().WaitAsync(WaitTimeout);

    private Task<IReadOnlyList<Member>> List(IElectionStore store, string? election = null) =>
        store.ListAsync(election ?? Election, default).AsTask().WaitAsync(WaitTimeout);

    private static Task<int> RemoveStale(IElectionStore store, string election, TimeSpan nodeTimeout) =>
        store.RemoveStaleAsync(election, nodeTimeout, default).AsTask().WaitAsync(WaitTimeout);
}
