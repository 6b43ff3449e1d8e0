using AspireElection.Dashboard;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;
using static AspireElection.Tests.Page.Snapshots;

namespace AspireElection.Tests.Page;

/// <summary>Tests which interval a timeline shows. The current time is 14:10:00.</summary>
public sealed class TimelineWindowTests
{
    [Theory]
    [InlineData("14:09:52", 5)]
    [InlineData("14:09:10", 15)]
    [InlineData("14:07", 60)]
    [InlineData("13:58", 300)]
    public void Default_timeline_range_starts_at_the_first_leader_and_scales_its_axis_ticks(
        string since, int tickSeconds)
    {
        var window = Create(Led("n1", 5, since, Change(5, "n1", since, reason: "first")));

        Assert.Equal(FixedClock.At(since), window.From);
        Assert.InRange(window.To, FixedClock.Now - window.Scale.Step, FixedClock.Now);
        Assert.Equal(TimeSpan.FromSeconds(tickSeconds), window.Scale.Tick);
    }

    [Fact]
    public void Default_timeline_range_shows_at_most_fifteen_minutes()
    {
        var window = Create(Led("n1", 5, "09:00", Change(5, "n1", "09:00")));

        Assert.Equal((FixedClock.At("13:55"), FixedClock.Now), (window.From, window.To));
    }

    [Fact]
    public void Default_timeline_range_omits_an_initial_period_without_data()
    {
        // Term 7 was not recorded, so the leader between 09:00 and the gap before term 8 is unknown.
        var snapshot = Led("n2", 8, "14:09", Change(5, "n1", "09:00"), Change(8, "n2", "14:09", 1000, previous: 7));

        Assert.Equal(FixedClock.At("14:08:59"), Create(snapshot).From);
    }

    [Fact]
    public void Default_timeline_range_includes_job_runs_from_before_the_first_known_leader()
    {
        var run = new PastRun { Started = FixedClock.At("14:08"), Node = "n0", Term = 4, Outcome = "done" };
        var job = new JobState { Job = "reindex", Schedule = "once", LastRuns = [run] };

        Assert.Equal(run.Started, Create(Led("n1", 5, "14:09") with { Jobs = [job] }).From);
    }

    [Fact]
    public void Default_timeline_range_is_not_empty_for_a_leader_elected_at_the_current_instant()
    {
        var window = Create(Led("n1", 5, "14:10"));

        Assert.Equal((FixedClock.At("14:09:59"), FixedClock.Now), (window.From, window.To));
    }

    [Theory]
    [InlineData("14:09:30", "14:09", "14:10")]
    [InlineData("14:05", "14:05", "14:10")]
    [InlineData("09:00", "08:52:30", "09:07:30")]
    public void Default_timeline_range_for_a_past_time_contains_that_time(string at, string from, string to)
    {
        var window = Create(Led("n1", 5, "14:09"), new PageView(TimelineRange.Default, FixedClock.At(at)));

        Assert.Equal((FixedClock.At(from), FixedClock.At(to)), (window.From, window.To));
    }

    [Theory]
    [InlineData("1m")]
    [InlineData("15m")]
    [InlineData("24h")]
    public void Explicit_timeline_range_keeps_its_full_length_with_a_short_history(string name)
    {
        var range = TimelineRange.Find(name)!;

        var window = Create(Led("n1", 5, "14:09:52"), new PageView(range));

        Assert.Equal((range.Length, range), (window.To - window.From, window.Scale));
    }

    private static TimelineWindow Create(MonitorSnapshot snapshot, PageView? view = null) => TimelineWindow.Create(
        LeadershipTimeline.Build(snapshot, new FixedClock()),
        snapshot.Jobs,
        view ?? new(TimelineRange.Default),
        FixedClock.Now);
}
