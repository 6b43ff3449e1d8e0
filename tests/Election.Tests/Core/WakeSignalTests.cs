using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>Tests many waits that share one timer: each completes at its due time or when it is signaled.</summary>
public sealed class WakeSignalTests
{
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);

    [Fact]
    public void Each_of_a_thousand_timed_waits_completes_at_its_due_time_or_immediately_when_signaled() =>
        SimulatedWorld.Run(async world =>
        {
            var random = new Random(7);
            var waits = Enumerable.Range(0, 1000)
                .Select(_ =>
                    (
                        Wake: new WakeSignal(world.Clock, Slice),
                        Due: world.Clock.Now + random.Next(1, 50_000) * TimeSpan.TicksPerMillisecond))
                .ToList();
            var ended = waits.Select(w => WaitAsync(w.Wake, w.Due)).ToList();
            await world.DelayAsync(TimeSpan.FromSeconds(10));
            var woken = waits.Where((w, i) => i % 3 == 0 && w.Due > world.Clock.Now).ToList();
            var at = world.Clock.Now;
            foreach (var (wake, _) in woken.OrderBy(_ => random.Next()))
                wake.Set();
            for (var i = 0; i < waits.Count; i++)
            {
                var (set, end) = await ended[i];
                Assert.Equal(woken.Contains(waits[i]), set);
                Assert.Equal(set ? at : waits[i].Due, end);
            }

            async Task<(bool Set, long At)> WaitAsync(WakeSignal wake, long due) =>
                (await wake.WaitUntilAsync(due), world.Clock.Now);
        });

    [Fact]
    public void A_wait_that_came_due_during_a_machine_suspend_completes_at_the_next_periodic_clock_check() =>
        SimulatedWorld.Run(async world =>
        {
            var wake = new WakeSignal(world.Clock, Slice);
            var due = world.Clock.Now + TimeSpan.FromSeconds(60).Ticks;
            var waiting = WaitAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(1.5));
            // Simulates a machine suspend, during which the clock advances but the timers do not.
            world.Clock.Skip(TimeSpan.FromSeconds(120));
            var resumedAt = world.Clock.Now;
            Assert.False(await waiting);
            Assert.InRange(world.Clock.Now - resumedAt, 0, Slice.Ticks);

            async Task<bool> WaitAsync() => await wake.WaitUntilAsync(due);
        });

    [Fact]
    public void Up_to_128_timed_waits_that_may_fire_early_complete_together_at_the_earliest_due_time() =>
        SimulatedWorld.Run(async world =>
        {
            // The fourth periodic clock check falls within the interval by which the first wait may fire early (its
            // slack), and must not complete that wait.
            var (first, slack) = (world.Clock.Now + (Slice * 4.2).Ticks, (Slice / 2).Ticks);
            var dueTimes = Enumerable.Range(0, 1024).Select(i => first + i * TimeSpan.TicksPerMillisecond).ToList();
            var ends = await Task.WhenAll(dueTimes.Select(WaitAsync));
            Assert.Equal(dueTimes.Chunk(128).Select(batch => batch[0]), ends.Distinct());

            async Task<long> WaitAsync(long due)
            {
                await new WakeSignal(world.Clock, Slice) { Slack = slack }.WaitUntilAsync(due);
                return world.Clock.Now;
            }
        });

    [Fact]
    public void A_wait_shorter_than_its_early_firing_tolerance_lasts_at_least_three_quarters_of_its_duration() =>
        SimulatedWorld.Run(async world =>
        {
            var startedAt = world.Clock.Now;
            await Task.WhenAll(Enumerable.Range(1, 200).Select(async i =>
            {
                var length = i * TimeSpan.TicksPerMillisecond;
                await new WakeSignal(world.Clock, Slice) { Slack = Slice.Ticks }.WaitUntilAsync(startedAt + length);
                Assert.InRange(world.Clock.Now - startedAt, length * 3 / 4, length + TimeSpan.TicksPerMillisecond);
            }));
        });

    [Fact]
    public void A_wake_signal_set_in_advance_completes_only_the_next_wait() => SimulatedWorld.Run(async world =>
    {
        var wake = new WakeSignal(world.Clock, Slice);
        wake.Set();
        var due = world.Clock.Now + Slice.Ticks * 3;
        Assert.True(await wake.WaitUntilAsync(due));
        Assert.False(await wake.WaitUntilAsync(due));
        Assert.Equal(due, world.Clock.Now);
    });

    [Fact]
    public void A_wall_clock_jump_is_reported_once_and_only_to_registered_watchers() =>
        SimulatedWorld.Run(async world =>
        {
            var watcher = new Watcher();
            var clocks = Ticker.Of(world.Clock).ClockJumps;
            clocks.Add(watcher);
            await new WakeSignal(world.Clock, Slice).WaitUntilAsync(world.Clock.Now + Slice.Ticks * 5);
            watcher.Offsets.Clear();
            var before = clocks.Offset;
            world.Clock.WallOffset = TimeSpan.FromMinutes(-3);
            await new WakeSignal(world.Clock, Slice).WaitUntilAsync(world.Clock.Now + Slice.Ticks * 5);
            Assert.Equal(TimeSpan.FromMinutes(-3), Assert.Single(watcher.Offsets) - before);
            clocks.Remove(watcher);
            world.Clock.WallOffset = default;
            await new WakeSignal(world.Clock, Slice).WaitUntilAsync(world.Clock.Now + Slice.Ticks * 5);
            Assert.Single(watcher.Offsets);
        });

    [Fact]
    public async Task On_the_real_clock_a_short_wait_completes_while_an_earlier_long_wait_is_pending()
    {
        var clock = BootClock.Instance;
        var (longWait, shortWait) = (new WakeSignal(clock, Slice), new WakeSignal(clock, Slice));
        var waiting = longWait.WaitUntilAsync(clock.After(TimeSpan.FromHours(1))).AsTask();
        var due = clock.After(TimeSpan.FromMilliseconds(20));
        Assert.False(await shortWait.WaitUntilAsync(due).AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.True(clock.GetTimestamp() >= due);
        Assert.False(waiting.IsCompleted);
        longWait.Set();
        Assert.True(await waiting.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    private sealed class Watcher : IClockJumpListener
    {
        public List<TimeSpan> Offsets { get; } = [];

        public void OnClockJumped(TimeSpan offset) => Offsets.Add(offset);
    }
}
