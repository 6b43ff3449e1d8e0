using AspireElection.Stores.InProcess;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>Tests a store whose <see cref="TimeProvider"/> differs from the candidate's.</summary>
public sealed class StoreClockTests
{
    private static readonly TimeSpan s_leaseDuration = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task Leader_and_follower_measure_the_lease_duration_on_their_own_clock(int hours)
    {
        await using var store = new InProcessStore(new OtherClock { Shift = TimeSpan.FromHours(hours) });
        await using var leader = await StartAsync(store, "a");
        await Wait.UntilAsync(() => leader.IsLeader, "a leads");
        await using var follower = await StartAsync(store, "b");
        await Wait.UntilAsync(() => follower.Leader is not null, "b sees the leader");

        Assert.InRange(leader.Leadership!.TrustLeft, s_leaseDuration / 3, s_leaseDuration * 0.9);
        Assert.InRange(follower.Snapshot().LeaseRemaining, s_leaseDuration / 3, s_leaseDuration * 1.01);
        await leader.StopAsync();
        await Wait.UntilAsync(() => follower.IsLeader, "b leads");
    }

    [Fact]
    public async Task A_machine_suspend_that_only_the_candidates_clock_counts_does_not_extend_the_trust_window()
    {
        var (storeClock, candidateClock) = (new OtherClock(), new OtherClock());
        await using var store = new InProcessStore(storeClock);
        var time = new StoreTime(store, candidateClock);
        var requested = time.Now;
        var grant = new Grant(new Term("shop", new CandidateId("a", "1"), 1), storeClock.GetTimestamp());
        candidateClock.Shift = TimeSpan.FromHours(1);
        Assert.True(
            candidateClock.GetElapsedTime(time.FromStore(grant, requested).AnchoredAt) > TimeSpan.FromMinutes(59));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task A_wrapped_store_with_a_different_clock_is_rejected_and_the_fix_is_logged(int hours)
    {
        await using var store =
            new InterceptedStore(new InProcessStore(new OtherClock { Shift = TimeSpan.FromHours(hours) }));
        var log = new CapturingLogger();
        await using var node =
            new Candidate("shop", store, new ElectionOptions { LeaseDuration = s_leaseDuration }, log);
        await node.StartAsync();
        await Wait.UntilAsync(
            () =>
                string.Concat(log.Lines).Contains("Create the store with BootClock.Instance", StringComparison.Ordinal),
            "the fix is logged");
        Assert.False(node.IsLeader);
    }

    private static async Task<Candidate> StartAsync(IElectionStore store, string id)
    {
        var node = new Candidate("shop", store, new ElectionOptions { NodeId = id, LeaseDuration = s_leaseDuration });
        await node.StartAsync();
        return node;
    }

    /// <summary>A clock that differs from the candidate's default clock in both origin and frequency.</summary>
    private sealed class OtherClock : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => (BootClock.Instance.GetElapsedTime(0) + Shift).Ticks;
    }
}
