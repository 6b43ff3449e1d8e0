using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Core;

/// <summary>Verifies that an idle election fires few timers, because each timer that fires wakes threads.</summary>
public sealed class IdleElectionTests
{
    [Fact]
    public void Idle_nodes_fire_only_one_timer_per_second_plus_those_for_renewals_and_heartbeats() =>
        SimulatedWorld.Run(async world =>
        {
            const int seconds = 60;
            var clock = new CountingClock(world.Clock);
            var store = new InProcessStore(clock);
            Candidate CreateCandidate(string node) => new(
                Nodes.Election, store, new ElectionOptions { NodeId = node, LeaseDuration = Nodes.LeaseDuration }, null,
                new(clock, world.Threads, new Random(7)));
            var (leader, follower) = (CreateCandidate("node-1"), CreateCandidate("node-2"));
            await leader.UntilLeadingAsync();
            await follower.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration * 3);

            var before = clock.Fired;
            await world.DelayAsync(TimeSpan.FromSeconds(seconds));
            var renewals = seconds / Nodes.RenewPeriod.TotalSeconds;
            var heartbeats = 2 * seconds / Nodes.LeaseDuration.TotalSeconds;
            Assert.InRange(clock.Fired - before, 1, seconds + renewals + heartbeats + 2);
            await follower.StopAsync();
            await leader.StopAsync();
        });

    private sealed class CountingClock(TimeProvider clock) : TimeProvider
    {
        public int Fired { get; private set; }

        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            clock.CreateTimer(
                s =>
                {
                    Fired++;
                    callback(s);
                },
                state,
                dueTime,
                period);
    }
}
