using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Core;

/// <summary>Thousands of waits on one timer: each ends at its own time, or when it is told to.</summary>
public sealed class WakeTests
{
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);

    [Fact]
    public void Each_of_a_thousand_waits_ends_at_its_time_and_those_that_are_woken_at_once() => SimulatedWorld.Run(async world =>
    {
        var random = new Random(7);
        var waits = Enumerable.Range(0, 1000).Select(_ => (Wake: new Wake(world.Clock, Slice), Due: world.Clock.Now + random.Next(1, 50_000) * TimeSpan.TicksPerMillisecond)).ToList();
        var ended = waits.Select(w => EndAsync(w.Wake, w.Due)).ToList();
        await world.PassAsync(TimeSpan.FromSeconds(10));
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

        async Task<(bool Set, long At)> EndAsync(Wake wake, long due) => (await wake.WaitUntilAsync(due), world.Clock.Now);
    });

    [Fact]
    public void A_wait_ends_within_a_slice_of_its_time_although_the_timers_stood_still() => SimulatedWorld.Run(async world =>
    {
        var wake = new Wake(world.Clock, Slice);
        var due = world.Clock.Now + TimeSpan.FromSeconds(60).Ticks;
        var waiting = EndAsync();
        await world.PassAsync(TimeSpan.FromSeconds(1.5));
        // A suspend: the clock goes on, the timers do not.
        world.Clock.Skip(TimeSpan.FromSeconds(120));
        var woke = world.Clock.Now;
        Assert.False(await waiting);
        Assert.InRange(world.Clock.Now - woke, 0, Slice.Ticks);

        async Task<bool> EndAsync() => await wake.WaitUntilAsync(due);
    });

    [Fact]
    public void Of_many_waits_up_to_128_within_their_slack_end_with_the_first_and_none_before_it() => SimulatedWorld.Run(async world =>
    {
        // The look at the clock after four slices is within the slack of the first.
        var (first, slack) = (world.Clock.Now + (Slice * 4.2).Ticks, (Slice / 2).Ticks);
        var dues = Enumerable.Range(0, 1024).Select(i => first + i * TimeSpan.TicksPerMillisecond).ToList();
        var ends = await Task.WhenAll(dues.Select(EndAsync));
        Assert.Equal(dues.Chunk(128).Select(together => together[0]), ends.Distinct());

        async Task<long> EndAsync(long due)
        {
            await new Wake(world.Clock, Slice) { Slack = slack }.WaitUntilAsync(due);
            return world.Clock.Now;
        }
    });

    [Fact]
    public void A_wait_that_is_shorter_than_its_slack_keeps_most_of_its_length() => SimulatedWorld.Run(async world =>
    {
        var began = world.Clock.Now;
        await Task.WhenAll(Enumerable.Range(1, 200).Select(async i =>
        {
            var length = i * TimeSpan.TicksPerMillisecond;
            await new Wake(world.Clock, Slice) { Slack = Slice.Ticks }.WaitUntilAsync(began + length);
            Assert.InRange(world.Clock.Now - began, length * 3 / 4, length + TimeSpan.TicksPerMillisecond);
        }));
    });

    [Fact]
    public void A_wake_that_was_set_ends_the_next_wait_once() => SimulatedWorld.Run(async world =>
    {
        var wake = new Wake(world.Clock, Slice);
        wake.Set();
        var due = world.Clock.Now + Slice.Ticks * 3;
        Assert.True(await wake.WaitUntilAsync(due));
        Assert.False(await wake.WaitUntilAsync(due));
        Assert.Equal(due, world.Clock.Now);
    });

    [Fact]
    public void The_wall_clock_is_watched_for_everybody_at_once_and_told_once() => SimulatedWorld.Run(async world =>
    {
        var watcher = new Watcher();
        var clocks = Ticker.Of(world.Clock).Clocks;
        clocks.Add(watcher);
        await new Wake(world.Clock, Slice).WaitUntilAsync(world.Clock.Now + Slice.Ticks * 5);
        watcher.Told.Clear();
        var before = clocks.Offset;
        world.Clock.WallOffset = TimeSpan.FromMinutes(-3);
        await new Wake(world.Clock, Slice).WaitUntilAsync(world.Clock.Now + Slice.Ticks * 5);
        Assert.Equal(TimeSpan.FromMinutes(-3), Assert.Single(watcher.Told) - before);
        clocks.Remove(watcher);
        world.Clock.WallOffset = default;
        await new Wake(world.Clock, Slice).WaitUntilAsync(world.Clock.Now + Slice.Ticks * 5);
        Assert.Single(watcher.Told);
    });

    [Fact]
    public async Task A_short_wait_of_the_process_ends_although_a_long_one_has_begun_before()
    {
        var clock = BootClock.Instance;
        var (longWait, shortWait) = (new Wake(clock, Slice), new Wake(clock, Slice));
        var waiting = longWait.WaitUntilAsync(clock.After(TimeSpan.FromHours(1))).AsTask();
        var due = clock.After(TimeSpan.FromMilliseconds(20));
        Assert.False(await shortWait.WaitUntilAsync(due).AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.True(clock.GetTimestamp() >= due);
        Assert.False(waiting.IsCompleted);
        longWait.Set();
        Assert.True(await waiting.WaitAsync(TimeSpan.FromSeconds(30)));
    }

    private sealed class Watcher : IClockWatcher
    {
        public List<TimeSpan> Told { get; } = [];

        public void ClocksParted(TimeSpan offset) => Told.Add(offset);
    }
}
