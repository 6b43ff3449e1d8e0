using System.Globalization;
using AspireElection.Stores.Redis;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Stores.Tests.Redis;

/// <summary>
/// With many members, a heartbeat returns the ones that affect decisions, and periodically all of them.
/// </summary>
public sealed class ManyMembersTests(RedisServer server) : RedisTests(server)
{
    private const int Many = 500;

    /// <summary>A node receives the full member list within this many heartbeats.</summary>
    private const int Round = Many / Roster.Head + 2;

    [Fact]
    public async Task Every_heartbeat_including_the_first_returns_all_members()
    {
        await JoinAsync(Many);
        var store = await StoreAsync();
        for (var beat = 0; beat < Round; beat++)
            Assert.Equal(Many + 1, (await BeatAsync(store, "self")).Count);
    }

    [Fact]
    public async Task A_renewal_overtakes_the_queued_heartbeats_of_many_elections()
    {
        var store = await TaughtStoreAsync();
        await BeatAsync(store, "leader");
        var held = await Acquire(store, Stand("leader", TimeSpan.FromMinutes(1)));
        await Admin.ExecuteAsync("CLIENT", "PAUSE", 60_000, "WRITE");
        var beats = Enumerable.Range(0, 2000).Select(i => store.HeartbeatAsync(new Member($"{Election}-{i}", held.Term.Candidate, Role.Follower, 0, null, 0), Ending).AsTask()).ToList();
        var renewal = store.RenewAsync(held.Term, TimeSpan.FromMinutes(1), Ending);
        await Admin.ExecuteAsync("CLIENT", "UNPAUSE");
        var lastBeat = (await Task.WhenAll(beats)).Max(members => members[0].LastHeartbeat);
        Assert.Equal(RenewAnswer.Renewed, await renewal);
        // Both times come from the server's clock.
        var renewed = DateTimeOffset.FromUnixTimeMilliseconds((long)await Admin.ExecuteAsync("PEXPIRETIME", Key("seat"))) - TimeSpan.FromMinutes(1);
        Assert.True(renewed < lastBeat, $"The renewal at {renewed:O} did not precede the last heartbeat at {lastBeat:O}.");
    }

    [Fact]
    public async Task An_average_heartbeat_transfers_only_part_of_the_member_list()
    {
        await JoinAsync(Many);
        var store = await StoreAsync();
        await BeatAsync(store, "self");
        var whole = await BytesOfAsync(() => store.ListAsync(Election, Ending).AsTask());
        var beats = await BytesOfAsync(async () =>
        {
            for (var i = 0; i < 2 * Round; i++)
                await BeatAsync(store, "self");
        });
        Assert.InRange(beats, 1, (long)(whole * 2 * Round * 0.6));
    }

    [Fact]
    public async Task The_next_heartbeat_reports_a_new_top_ranked_member_and_the_leader()
    {
        await JoinAsync(Many);
        var store = await StoreAsync();
        var held = await Acquire(store, Stand("zzz-leader"));
        var leader = new Member(Election, held.Term.Candidate, Role.Leader, -5, null, held.Term.Token);
        await BeatAsync(store, "self");
        var other = await StoreAsync();
        await other.HeartbeatAsync(leader, Ending);
        await other.HeartbeatAsync(MemberOf("best", 7), Ending);

        var members = await BeatAsync(store, "self");
        Assert.Equal("best", members[0].Id.NodeId);
        Assert.Equal(Role.Leader, members.Single(m => m.Id == leader.Id).Role);
    }

    [Fact]
    public async Task Low_ranked_members_that_join_or_leave_are_reported_within_one_refresh_cycle()
    {
        await JoinAsync(Many);
        var store = await StoreAsync();
        await BeatAsync(store, "self");
        var other = await StoreAsync();
        await other.HeartbeatAsync(MemberOf("zzz-late", -9), Ending);
        await other.LeaveAsync(Election, MemberOf($"node-{Many - 1:0000}", 0).Id, Ending);

        IReadOnlyList<Member> members = [];
        for (var beat = 0; beat < Round; beat++)
            members = await BeatAsync(store, "self");
        Assert.Contains(members, m => m.Id.NodeId == "zzz-late");
        Assert.DoesNotContain(members, m => m.Id.NodeId == $"node-{Many - 1:0000}");
        Assert.Equal(Many + 1, members.Count);
    }

    [Fact]
    public async Task A_top_ranked_member_that_left_is_removed_by_the_next_heartbeat()
    {
        await JoinAsync(Many);
        var other = await StoreAsync();
        await other.HeartbeatAsync(MemberOf("best", 7), Ending);
        var store = await StoreAsync();
        Assert.Equal("best", (await BeatAsync(store, "self"))[0].Id.NodeId);
        await other.LeaveAsync(Election, MemberOf("best", 7).Id, Ending);

        var members = await BeatAsync(store, "self");
        Assert.DoesNotContain(members, m => m.Id.NodeId == "best");
        Assert.Equal(Many + 1, members.Count);
    }

    [Fact]
    public async Task High_priority_observers_do_not_displace_candidates_from_a_heartbeat_response()
    {
        await JoinAsync(Many, Role.Observer, priority: 50);
        var store = await StoreAsync();
        await BeatAsync(store, "self");
        await (await StoreAsync()).HeartbeatAsync(MemberOf("better", 9), Ending);
        Assert.Contains(await BeatAsync(store, "self"), m => m.Id.NodeId == "better");
    }

    private Member MemberOf(string node, int priority, Role role = Role.Follower) =>
        new(Election, new CandidateId(node, "1"), role, priority, null, 0);

    private async Task<IReadOnlyList<Member>> BeatAsync(RedisStore store, string node) =>
        await store.HeartbeatAsync(MemberOf(node, 0), Ending);

    private async Task JoinAsync(int count, Role role = Role.Follower, int priority = 0)
    {
        var store = await StoreAsync();
        await Task.WhenAll(Enumerable.Range(0, count).Select(i => store.HeartbeatAsync(MemberOf($"node-{i:0000}", priority, role), Ending).AsTask()));
    }

    private async Task<long> BytesOfAsync(Func<Task> deed)
    {
        var before = await BytesAsync();
        await deed();
        return await BytesAsync() - before;
    }

    private async Task<long> BytesAsync()
    {
        var text = await Admin.TextAsync("INFO", "stats");
        return long.Parse(text.Split("total_net_output_bytes:")[1].Split('\r')[0], CultureInfo.InvariantCulture);
    }
}
