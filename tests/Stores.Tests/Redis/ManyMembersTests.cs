using System.Globalization;
using AspireElection.Stores.Redis;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Redis;

/// <summary>
/// In an election with many members, a heartbeat transfers the members that affect election decisions, and only
/// periodically the full list.
/// </summary>
public sealed class ManyMembersTests(RedisServer server) : RedisTests(server)
{
    private const int MemberCount = 500;

    /// <summary>A node receives the full member list within this many heartbeats.</summary>
    private const int HeartbeatsPerRefresh = MemberCount / Roster.HeadSize + 2;

    [Fact]
    public async Task Every_heartbeat_including_the_first_returns_all_members()
    {
        await JoinAsync(MemberCount);
        var store = await StoreAsync();
        for (var heartbeat = 0; heartbeat < HeartbeatsPerRefresh; heartbeat++)
            Assert.Equal(MemberCount + 1, (await HeartbeatAsync(store, "self")).Count);
    }

    [Fact]
    public async Task A_renewal_overtakes_the_queued_heartbeats_of_many_elections()
    {
        var store = await WarmStoreAsync();
        await HeartbeatAsync(store, "leader");
        var held = await Acquire(store, CreateCandidacy("leader", TimeSpan.FromMinutes(1)));
        await Admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        var heartbeats = Enumerable.Range(0, 2000)
            .Select(i =>
                store.HeartbeatAsync(
                    new Member($"{Election}-{i}", held.Term.Candidate, Role.Follower, 0, null, 0), TestCancellation)
                    .AsTask())
            .ToList();
        var renewal = store.RenewAsync(held.Term, TimeSpan.FromMinutes(1), TestCancellation);
        await Admin.ExecuteAsync("CLIENT", "UNPAUSE");
        var lastHeartbeat = (await Task.WhenAll(heartbeats)).Max(members => members[0].LastHeartbeat);
        Assert.Equal(RenewAnswer.Renewed, await renewal);
        // The renewal time and the last heartbeat time both come from the server's clock.
        var renewed = DateTimeOffset.FromUnixTimeMilliseconds(
            (long)await Admin.ExecuteAsync("PEXPIRETIME", Key("seat"))) - TimeSpan.FromMinutes(1);
        Assert.True(
            renewed < lastHeartbeat,
            $"The renewal at {renewed:O} did not precede the last heartbeat at {lastHeartbeat:O}.");
    }

    [Fact]
    public async Task An_average_heartbeat_transfers_only_part_of_the_member_list()
    {
        await JoinAsync(MemberCount);
        var store = await StoreAsync();
        await HeartbeatAsync(store, "self");
        var fullListBytes = await MeasureOutputBytesAsync(() => store.ListAsync(Election, TestCancellation).AsTask());
        var heartbeatBytes = await MeasureOutputBytesAsync(async () =>
        {
            for (var i = 0; i < 2 * HeartbeatsPerRefresh; i++)
                await HeartbeatAsync(store, "self");
        });
        Assert.InRange(heartbeatBytes, 1, (long)(fullListBytes * 2 * HeartbeatsPerRefresh * 0.6));
    }

    [Fact]
    public async Task The_next_heartbeat_reports_a_new_top_ranked_member_and_the_leader()
    {
        await JoinAsync(MemberCount);
        var store = await StoreAsync();
        var held = await Acquire(store, CreateCandidacy("zzz-leader"));
        var leader = new Member(Election, held.Term.Candidate, Role.Leader, -5, null, held.Term.Token);
        await HeartbeatAsync(store, "self");
        var other = await StoreAsync();
        await other.HeartbeatAsync(leader, TestCancellation);
        await other.HeartbeatAsync(MemberOf("best", 7), TestCancellation);

        var members = await HeartbeatAsync(store, "self");
        Assert.Equal("best", members[0].Id.NodeId);
        Assert.Equal(Role.Leader, members.Single(m => m.Id == leader.Id).Role);
    }

    [Fact]
    public async Task Low_ranked_members_that_join_or_leave_are_reported_by_the_next_full_member_list_refresh()
    {
        await JoinAsync(MemberCount);
        var store = await StoreAsync();
        await HeartbeatAsync(store, "self");
        var other = await StoreAsync();
        await other.HeartbeatAsync(MemberOf("zzz-late", -9), TestCancellation);
        await other.LeaveAsync(Election, MemberOf($"node-{MemberCount - 1:0000}", 0).Id, TestCancellation);

        IReadOnlyList<Member> members = [];
        for (var heartbeat = 0; heartbeat < HeartbeatsPerRefresh; heartbeat++)
            members = await HeartbeatAsync(store, "self");
        Assert.Contains(members, m => m.Id.NodeId == "zzz-late");
        Assert.DoesNotContain(members, m => m.Id.NodeId == $"node-{MemberCount - 1:0000}");
        Assert.Equal(MemberCount + 1, members.Count);
    }

    [Fact]
    public async Task A_top_ranked_member_that_left_is_removed_by_the_next_heartbeat()
    {
        await JoinAsync(MemberCount);
        var other = await StoreAsync();
        await other.HeartbeatAsync(MemberOf("best", 7), TestCancellation);
        var store = await StoreAsync();
        Assert.Equal("best", (await HeartbeatAsync(store, "self"))[0].Id.NodeId);
        await other.LeaveAsync(Election, MemberOf("best", 7).Id, TestCancellation);

        var members = await HeartbeatAsync(store, "self");
        Assert.DoesNotContain(members, m => m.Id.NodeId == "best");
        Assert.Equal(MemberCount + 1, members.Count);
    }

    [Fact]
    public async Task High_priority_observers_do_not_displace_candidates_from_a_heartbeat_response()
    {
        await JoinAsync(MemberCount, Role.Observer, priority: 50);
        var store = await StoreAsync();
        await HeartbeatAsync(store, "self");
        await (await StoreAsync()).HeartbeatAsync(MemberOf("better", 9), TestCancellation);
        Assert.Contains(await HeartbeatAsync(store, "self"), m => m.Id.NodeId == "better");
    }

    private Member MemberOf(string node, int priority, Role role = Role.Follower) =>
        new(Election, new CandidateId(node, "1"), role, priority, null, 0);

    private async Task<IReadOnlyList<Member>> HeartbeatAsync(RedisStore store, string node) =>
        await store.HeartbeatAsync(MemberOf(node, 0), TestCancellation);

    private async Task JoinAsync(int count, Role role = Role.Follower, int priority = 0)
    {
        var store = await StoreAsync();
        await Task.WhenAll(
            Enumerable.Range(0, count).Select(i =>
                store.HeartbeatAsync(MemberOf($"node-{i:0000}", priority, role), TestCancellation).AsTask()));
    }

    private async Task<long> MeasureOutputBytesAsync(Func<Task> action)
    {
        var before = await TotalOutputBytesAsync();
        await action();
        return await TotalOutputBytesAsync() - before;
    }

    private async Task<long> TotalOutputBytesAsync()
    {
        var text = await Admin.TextAsync("INFO", "stats");
        return long.Parse(text.Split("total_net_output_bytes:")[1].Split('\r')[0], CultureInfo.InvariantCulture);
    }
}
