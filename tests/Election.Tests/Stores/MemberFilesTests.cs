using AspireElection.Stores.Files;
using AspireElection.Tests.Simulation;

namespace AspireElection.Stores;

/// <summary>
/// Tests how one process measures the time since the last heartbeat in another process's member file.
/// </summary>
public sealed class MemberFilesTests : FolderFixture
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(0, 4)]
    // A timestamp from a clock that is ahead is ignored: the timeout starts at the read that found the heartbeat.
    [InlineData(5, 10)]
    // A timestamp from a clock that is behind is trusted only as far back as the previous read.
    [InlineData(-5, 1)]
    public async Task The_member_timeout_starts_at_the_heartbeat_bounded_by_the_reads_before_and_after_it(int hoursAhead, int countedFrom)
    {
        var (clock, own) = (new SimulatedClock(), new SimulatedClock { WallOffset = TimeSpan.FromHours(hoursAhead) });
        var (looking, dying) = (NewStore(clock), NewStore(own));
        await BeatAsync(dying, "dying");
        await AtAsync(1, () => BeatAsync(looking, "alive"));
        await AtAsync(4, () => BeatAsync(dying, "dying"));
        await AtAsync(10, () => BeatAsync(looking, "alive"));
        await AtAsync(20, () => BeatAsync(looking, "alive"));
        await AtAsync(countedFrom + 30, async () => Assert.Equal(0, await looking.RemoveStaleAsync("jobs", s_timeout, default)));
        await AtAsync(countedFrom + 30.01, async () => Assert.Equal(1, await looking.RemoveStaleAsync("jobs", s_timeout, default)));
        Assert.Equal("alive", Assert.Single(await looking.ListAsync("jobs", default)).Id.NodeId);

        async Task AtAsync(double second, Func<Task> then)
        {
            clock.MoveTo((long)(second * TimeSpan.TicksPerSecond));
            own.MoveTo(clock.Now);
            await then();
        }
    }

    private static async Task BeatAsync(FileStore store, string node) =>
        await store.HeartbeatAsync(new Member("jobs", new CandidateId(node, "x"), Role.Follower, 0, null, 0), default);
}
