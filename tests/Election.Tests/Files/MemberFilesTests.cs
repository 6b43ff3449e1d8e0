using AspireElection.Stores.Files;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Files;

/// <summary>
/// Tests how one process measures the time since the last heartbeat in another process's member file.
/// </summary>
public sealed class MemberFilesTests : FolderFixture
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(0, 4)]
    // A heartbeat timestamp from a clock that is ahead is ignored: the member timeout starts at the read that found the
    // heartbeat.
    [InlineData(5, 10)]
    // A heartbeat timestamp from a clock that is behind is trusted only as far back as the previous read of the member
    // file.
    [InlineData(-5, 1)]
    public async Task A_member_times_out_from_its_heartbeat_time_clamped_to_the_reads_before_and_after_it(
        int hoursAhead, int countedFrom)
    {
        var (clock, memberClock) =
            (new SimulatedClock(), new SimulatedClock { WallOffset = TimeSpan.FromHours(hoursAhead) });
        var (observer, dying) = (CreateStore(clock), CreateStore(memberClock));
        await HeartbeatAsync(dying, "dying");
        await AtAsync(1, () => HeartbeatAsync(observer, "alive"));
        await AtAsync(4, () => HeartbeatAsync(dying, "dying"));
        await AtAsync(10, () => HeartbeatAsync(observer, "alive"));
        await AtAsync(20, () => HeartbeatAsync(observer, "alive"));
        await AtAsync(countedFrom + 30, async () =>
            Assert.Equal(0, await observer.RemoveStaleAsync("jobs", s_timeout, default)));
        await AtAsync(countedFrom + 30.01, async () =>
            Assert.Equal(1, await observer.RemoveStaleAsync("jobs", s_timeout, default)));
        Assert.Equal("alive", Assert.Single(await observer.ListAsync("jobs", default)).Id.NodeId);

        async Task AtAsync(double second, Func<Task> action)
        {
            clock.MoveTo((long)(second * TimeSpan.TicksPerSecond));
            memberClock.MoveTo(clock.Now);
            await action();
        }
    }

    private static async Task HeartbeatAsync(FileStore store, string node) =>
        await store.HeartbeatAsync(new Member("jobs", new CandidateId(node, "x"), Role.Follower, 0, null, 0), default);
}
