using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.History;
using AspireElection.Jobs;
using static AspireElection.Tests.Page.Snapshots;

namespace AspireElection.Tests.Page;

/// <summary>Tests the layout of a timeline.</summary>
public sealed class LaneTests
{
    [Fact]
    public void Leaderless_gap_narrower_than_a_pixel_is_drawn_with_its_duration()
    {
        var lane = CreateLane(
            Led("n2", 6, "14:03", Change(5, "n1", "14:01"), Change(6, "n2", "14:03", 12, previous: 5, before: "n1")),
            TimelineRange.Day);
        var gap = Assert.Single(lane.Gaps);
        Assert.Equal(TimeSpan.FromMilliseconds(12), gap.Length);
        Assert.True(gap.Width > 0.1);
        AssertInBounds(lane);
    }

    [Fact]
    public void Leaderless_gaps_too_close_to_distinguish_on_the_timeline_are_merged()
    {
        var history = Enumerable.Range(1, 200)
            .Select(i => Change(i, $"n{i % 3}", "14:00", 12, previous: i - 1, before: $"n{(i - 1) % 3}") with
            {
                At = FixedClock.At("14:00") + TimeSpan.FromSeconds(i),
            }).ToArray();
        var lane = CreateLane(Led("n2", 200, "14:03:20", history), TimelineRange.Day);
        Assert.True(lane.Gaps.Count < 10, $"{lane.Gaps.Count} gaps were drawn.");
        Assert.Equal(200, lane.Gaps.Sum(g => g.Count));
        Assert.Equal(2400, lane.Gaps.Sum(g => g.Length.TotalMilliseconds), 3);
        AssertInBounds(lane);

        var entry = Assert.Single(LegendEntry.Create(lane), s => s.Kind == SegmentKind.Leaderless);
        Assert.Equal((200, 2400.0), (entry.Count, Math.Round(entry.Length.TotalMilliseconds, 3)));
    }

    [Fact]
    public void Timeline_of_a_day_with_many_leader_changes_has_a_bounded_number_of_boxes()
    {
        var history = Enumerable.Range(1, Transition.Kept)
            .Select(i => Change(i, $"n{i % 3}", "14:00", 900, previous: i - 1, before: $"n{(i - 1) % 3}") with
            {
                At = FixedClock.Now - TimeSpan.FromMinutes(3.5 * (Transition.Kept - i) + 1),
            }).ToArray();
        var lane = CreateLane(Led("n1", Transition.Kept, "14:09", history), TimelineRange.Day);
        Assert.InRange(lane.Boxes.Count + lane.Gaps.Count, 100, 900);
        AssertInBounds(lane);
    }

    [Fact]
    public void Segments_are_clipped_at_both_edges_of_the_timeline()
    {
        var snapshot =
            Led("n2", 6, "14:03", Change(5, "n1", "14:01"), Change(6, "n2", "14:03", 500, previous: 5, before: "n1"));
        var lane = Lane.Create(
            LeadershipTimeline.Build(snapshot, new FixedClock()),
            FixedClock.At("14:02"),
            FixedClock.At("14:04"),
            TimelineRange.Minute);
        Assert.Equal(["n1", "n2"], lane.Boxes.Select(b => b.Segment.Node));
        Assert.Equal(
            (0.0, 50.0),
            (lane.Boxes[0].Left, Math.Round(lane.Boxes[0].Left + lane.Boxes[0].Width + lane.Gaps[0].Width, 6)));
        Assert.Equal(FixedClock.At("14:04"), lane.Segments[^1].To);
    }

    [Fact]
    public void Leader_elected_at_the_current_instant_is_drawn_inside_the_timeline()
    {
        var lane = CreateLane(Led("n2", 6, "14:30", Change(6, "n2", "14:30", 500)), TimelineRange.Minute);
        Assert.Equal("n2", lane.Boxes[^1].Segment.Node);
        AssertInBounds(lane);
    }

    [Fact]
    public void Labels_of_leaderless_gaps_on_the_timeline_do_not_overlap()
    {
        var gaps = Enumerable.Range(0, 40).Select(i => new LaneBox(
            i * 2.5,
            0.2,
            new TimelineSegment(SegmentKind.Leaderless, FixedClock.Now, FixedClock.Now),
            1,
            TimeSpan.Zero))
                .ToList();
        var row = LaneLabels.LayOutRow(gaps, _ => "12 ms");
        foreach (var (fit, width) in new[] { (LabelFit.Always, 270.0), (LabelFit.Wide, 760.0) })
        {
            var shown = row.Where(r => r.Fit >= fit).Select(r => r.Box.Left / 100 * width).Order().ToList();
            Assert.InRange(shown.Count, 4, 25);
            Assert.All(shown.Zip(shown.Skip(1)), pair => Assert.True(pair.Second - pair.First > 30));
        }

        Assert.Equal(["start", "middle", "end"], new[] { 0.0, 50, 100 }.Select(LaneLabels.Anchor));
    }

    [Theory]
    [InlineData("14:02", 0)]
    [InlineData("14:00", 25)]
    public void A_run_whose_node_was_killed_is_drawn_until_the_end_of_its_term(string from, double expectedLeft)
    {
        var snapshot =
            Led("n2", 6, "14:03", Change(5, "n1", "14:01"), Change(6, "n2", "14:03", 500, previous: 5, before: "n1"));
        var timeline = LeadershipTimeline.Build(snapshot, new FixedClock());
        var lane = Lane.Create(timeline, FixedClock.At(from), FixedClock.At("14:04"), TimelineRange.Minute);
        var run = new PastRun { Started = FixedClock.At("14:01"), Node = "n1", Term = 5, Outcome = "interrupted" };

        var rows = JobRunsLane.Create([new JobState { Job = "outbox", Schedule = "service", LastRuns = [run] }], lane);

        var (_, left, width) = Assert.Single(Assert.Single(rows).Runs);
        Assert.Equal(expectedLeft, left, precision: 6);
        Assert.Equal(lane.Gaps[0].Left, left + width, precision: 6);
    }

    [Theory]
    [InlineData(19, "14:04", false)]
    [InlineData(20, "14:04", true)]
    [InlineData(20, "14:01", true)]
    public void The_time_before_the_kept_runs_of_a_job_has_no_data(int count, string to, bool hasNoData)
    {
        var timeline = LeadershipTimeline.Build(Led("n1", 5, "14:00"), new FixedClock());
        var lane = Lane.Create(timeline, FixedClock.At("14:00"), FixedClock.At(to), TimelineRange.Minute);
        var first = FixedClock.At("14:02");
        var runs = Enumerable.Range(0, count).Select(second =>
            new PastRun { Started = first.AddSeconds(second), Node = "n1", Term = 5, Outcome = "done" });

        var rows = JobRunsLane.Create([new JobState { Job = "cache", Schedule = "1 s", LastRuns = [.. runs] }], lane);

        Assert.Equal(hasNoData ? first : null, Assert.Single(rows).KeptSince);
    }

    [Fact]
    public void The_time_before_the_store_lost_its_data_has_no_data_for_a_job()
    {
        var timeline = LeadershipTimeline.Build(Led("n1", 5, "14:00"), new FixedClock());
        var lane = Lane.Create(timeline, FixedClock.At("14:00"), FixedClock.At("14:04"), TimelineRange.Minute);
        var lostUntil = FixedClock.At("14:02");

        var rows = JobRunsLane.Create([new JobState { Job = "cache", Schedule = "1 s" }], lane, lostUntil);

        Assert.Equal(lostUntil, Assert.Single(rows).KeptSince);
    }

    [Theory]
    [InlineData(1700, "The phases cover 10.5 s, from the previous leader's last known sign of life to the first job")]
    [InlineData(10_490, null)]
    public void Phases_that_exceed_the_time_without_a_leader_are_explained(double gapMs, string? explanation)
    {
        var change = Change(6, "n2", "14:03", gapMs, "expired", 5, "n1") with
        {
            Steps = [new("silence", 9000), new("grant", 1490), new("first job", 10)],
        };
        var timeline = LeadershipTimeline.Build(Led("n2", 6, "14:03", change), new FixedClock());

        Assert.Equal(explanation, FailoverBreakdown.OfLast(timeline)!.ExplainTotal()?.Split(". ")[0]);
    }

    [Theory]
    [InlineData("outbox", 6, "14:03", 100)]
    [InlineData("outbox", 5, "14:01", 75)]
    [InlineData("migrations", 5, "14:01", 100)]
    public void A_run_in_progress_is_drawn_for_as_long_as_its_term_lasts(string name, long term, string from, int right)
    {
        var snapshot =
            Led("n2", 6, "14:03", Change(5, "n1", "14:01"), Change(6, "n2", "14:03", 12, previous: 5, before: "n1"));
        var timeline = LeadershipTimeline.Build(snapshot, new FixedClock());
        var lane = Lane.Create(timeline, FixedClock.At("14:00"), FixedClock.At("14:04"), TimelineRange.Minute);
        var job = new JobState { Job = name, Schedule = "service", State = "running", LastNode = "n1" };

        var rows = JobRunsLane.Create([job with { LastRun = FixedClock.At(from), LastTerm = term }], lane);

        var (run, left, width) = Assert.Single(Assert.Single(rows).Runs);
        Assert.Equal("running", run.Outcome);
        Assert.Equal(lane.Position(FixedClock.At(from)), left);
        Assert.Equal(right, left + width, precision: 1);
    }

    [Fact]
    public void Node_color_does_not_depend_on_the_current_leader()
    {
        var one = new NodeColors(Led("n1", 5, "14:01", Change(5, "n1", "14:01"), Change(6, "n2", "14:02")));
        var other = new NodeColors(Led("n2", 6, "14:01", Change(5, "n1", "14:01"), Change(6, "n2", "14:02")));
        Assert.Equal((one.ClassOf("n1"), one.ClassOf("n2")), (other.ClassOf("n1"), other.ClassOf("n2")));
        Assert.NotEqual(one.ClassOf("n1"), one.ClassOf("n2"));
        Assert.Equal("n0", one.ClassOf("unknown-node"));
    }

    private static Lane CreateLane(MonitorSnapshot snapshot, TimelineRange range) =>
        Lane.Create(
            LeadershipTimeline.Build(snapshot, new FixedClock()), FixedClock.Now - range.Length, FixedClock.Now, range);

    private static void AssertInBounds(Lane lane) =>
        Assert.All(lane.Boxes.Concat(lane.Gaps), b =>
            Assert.True(b is { Left: >= 0, Width: > 0 } && b.Left + b.Width < 100.0001, $"{b}"));
}
