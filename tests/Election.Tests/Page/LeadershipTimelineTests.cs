using System.Globalization;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.History;
using AspireElection.Stores.InProcess;
using static AspireElection.Tests.Page.Snapshots;

namespace AspireElection.Tests.Page;

/// <summary>Tests how the timeline is built from the recorded history and the page's own observations.</summary>
public sealed class LeadershipTimelineTests
{
    [Fact]
    public void Timeline_without_history_contains_only_the_current_term() =>
        Assert.Equal(["Unknown - 14:03:00.000", "Led n1 14:03:00.000 14:10:00.000"], Describe(Led("n1", 5, "14:03")));

    [Fact]
    public void Timeline_starts_with_an_unknown_segment_and_a_term_ends_where_a_leaderless_gap_starts() => Assert.Equal(
        [
            "Unknown - 14:01:00.000",
            "Led n1 14:01:00.000 14:02:59.500",
            "Leaderless 14:02:59.500 14:03:00.000",
            "Led n2 14:03:00.000 14:10:00.000",
        ],
        Describe(
            Led("n2", 6, "14:03", Change(5, "n1", "14:01"), Change(6, "n2", "14:03", 500, previous: 5, before: "n1"))));

    [Fact]
    public void Leader_change_without_a_measured_leaderless_time_produces_no_leaderless_segment() => Assert.Equal(
        ["Unknown - 14:01:00.000", "Led n1 14:01:00.000 14:03:00.000", "Led n2 14:03:00.000 14:10:00.000"],
        Describe(Led("n2", 6, "14:03", Change(5, "n1", "14:01"), Change(6, "n2", "14:03", previous: 5, before: "n1"))));

    [Fact]
    public void Term_missing_from_the_history_produces_an_unknown_timeline_segment()
    {
        var timeline = Build(
            Led("n3", 8, "14:03", Change(5, "n1", "14:01"), Change(8, "n3", "14:03", 1000, previous: 7, before: "n2")));
        Assert.Equal(
            [
                "Unknown - 14:01:00.000",
                "Unknown n1 14:01:00.000 14:02:59.000",
                "Leaderless 14:02:59.000 14:03:00.000",
                "Led n3 14:03:00.000 14:10:00.000",
            ],
            Describe(timeline));
        Assert.Equal("term 7 was not recorded", timeline.Segments[1].Reason);
    }

    [Fact]
    public void Leader_without_a_history_entry_is_drawn_after_the_leaderless_gap_that_the_page_observed()
    {
        var before = new Leader("n1", "1", null, 5, FixedClock.At("14:01"));
        var snapshot = Led("n2", 6, "14:05", Change(5, "n1", "14:01")) with
        {
            PreviousVacancy = new Vacancy(FixedClock.At("14:04:57"), false, before, false),
        };
        Assert.Equal(
            [
                "Unknown - 14:01:00.000",
                "Led n1 14:01:00.000 14:04:57.000",
                "Leaderless 14:04:57.000 14:05:00.000",
                "Led n2 14:05:00.000 14:10:00.000",
            ],
            Describe(snapshot));
    }

    [Fact]
    public void Ongoing_leaderless_gap_extends_to_the_current_time()
    {
        var last = new Leader("n1", "1", null, 5, FixedClock.At("14:01"));
        var snapshot = Led("n1", 5, "14:01", Change(5, "n1", "14:01")) with
        {
            Leader = null,
            Vacancy = new Vacancy(FixedClock.At("14:09:58"), false, last, true),
        };
        Assert.Equal(
            ["Unknown - 14:01:00.000", "Led n1 14:01:00.000 14:09:58.000", "Leaderless 14:09:58.000 14:10:00.000"],
            Describe(snapshot));
        Assert.Equal("the term of n1 ended", Build(snapshot).Segments[^1].Reason);

        // If there was no leader at the page's first read, the end of the last term is unknown.
        var observedLate = snapshot with { Vacancy = new Vacancy(FixedClock.At("14:09:58"), true, null, false) };
        Assert.Equal(
            ["Unknown - 14:01:00.000", "Unknown n1 14:01:00.000 14:09:58.000", "Leaderless 14:09:58.000 14:10:00.000"],
            Describe(observedLate));
    }

    [Fact]
    public void Expired_lease_is_drawn_as_leaderless_even_if_the_store_still_reports_the_leader() => Assert.Equal(
        ["Unknown - 14:01:00.000", "Led n1 14:01:00.000 14:09:57.000", "Leaderless 14:09:57.000 14:10:00.000"],
        Describe(
            Led("n1", 5, "14:01", Change(5, "n1", "14:01")) with
            {
                LeaseEndsAt = TimeSpan.TicksPerHour - 3 * TimeSpan.TicksPerSecond,
            }));

    [Fact]
    public void Timeline_ends_with_an_unknown_segment_while_the_store_is_unavailable()
    {
        var snapshot = Led("n1", 5, "14:01", Change(5, "n1", "14:01")) with
        {
            LastResponseAt = FixedClock.At("14:08"),
            Outage = new StoreOutage(FixedClock.At("14:08"), "unavailable"),
        };
        Assert.Equal(
            ["Unknown - 14:01:00.000", "Led n1 14:01:00.000 14:08:00.000", "Unknown 14:08:00.000 14:10:00.000"],
            Describe(snapshot));
    }

    [Fact]
    public void Leader_in_the_history_is_shown_before_its_lease_is_observed()
    {
        var last = new Leader("n1", "1", null, 5, FixedClock.At("14:01"));
        var snapshot = Led(
            "n1", 5, "14:01", Change(5, "n1", "14:01"), Change(6, "n2", "14:09:59", 10, previous: 5, before: "n1")) with
        {
            Leader = null,
            Vacancy = new Vacancy(FixedClock.At("14:09:58.990"), false, last, true),
        };
        Assert.Equal("Led n2 14:09:59.000 14:10:00.000", Describe(snapshot)[^1]);
    }

    [Fact]
    public void Node_with_a_wrong_clock_shifts_only_its_own_leader_change_on_the_timeline()
    {
        string[] right = ["14:01", "14:02", "14:03", "14:04", "14:05"];
        foreach (var (wrong, expected) in new[] { ("15:30", "14:04"), ("09:00", "14:02") })
        {
            var times = (string[])[.. right[..2], wrong, .. right[3..]];
            var timeline = Build(Led("n4", 4, "14:05", [.. times.Select((t, i) => Change(i, $"n{i}", t, 10))]));
            Assert.Equal(
                (string[])[.. right[..2], expected, .. right[3..]],
                timeline.Transitions.Select(t => t.At.ToString("HH:mm", CultureInfo.InvariantCulture)));
            Assert.Equal(wrong == "15:30", timeline.Transitions[2].ClockAhead > TimeSpan.Zero);
            Assert.NotEqual(TimeSpan.Zero, timeline.Transitions[2].ClockAhead);
            AssertConsistent(timeline);
        }
    }

    [Fact]
    public void Leader_changes_with_future_timestamps_are_moved_into_the_past()
    {
        var timeline = Build(
            Led("n2", 6, "14:09:30", Change(5, "n1", "14:30"), Change(6, "n2", "14:40", 5, previous: 5, before: "n1")));
        AssertConsistent(timeline);
        // The current term uses the store's start time, regardless of the leader's clock.
        Assert.Equal(FixedClock.At("14:09:30"), timeline.Transitions[^1].At);
    }

    [Fact]
    public void Leaderless_gap_longer_than_the_previous_term_is_clipped_to_the_start_of_that_term()
    {
        var timeline = Build(Led(
            "n2",
            6,
            "14:03",
            Change(5, "n1", "14:02:59"),
            Change(6, "n2", "14:03", 90_000, previous: 5, before: "n1")));
        AssertConsistent(timeline);
        Assert.Equal("Leaderless 14:02:59.000 14:03:00.000", Describe(timeline)[^2]);
    }

    [Theory]
    [InlineData(double.MaxValue)]
    [InlineData(-5.0)]
    public void Implausible_leaderless_time_is_treated_as_unknown(double length)
    {
        var timeline = Build(Led("n2", 6, "14:03", Change(5, "n1", "14:02"), Change(6, "n2", "14:03", length)));
        AssertConsistent(timeline);
        Assert.Null(timeline.Transitions[1].Gap);
        AssertConsistent(
            Build(Led("n2", 6, "14:03", Change(6, "n2", "14:03", 5) with { At = DateTimeOffset.MinValue })));
        AssertConsistent(
            Build(Led("n2", 6, "14:03", Change(6, "n2", "14:03", 5) with { At = DateTimeOffset.MaxValue })));
    }

    [Fact]
    public async Task Full_history_log_with_unordered_and_corrupt_entries_produces_a_consistent_timeline()
    {
        await using var store = new InProcessStore(new FixedClock());
        var random = new Random(7);
        // Each term has two history entries, later terms come first in the log, and some node clocks are far off.
        var entries = Enumerable.Range(1, Transition.Kept / 2).Reverse()
            .Select(i =>
                Change(
                    i,
                    $"n{i % 7}",
                    "10:00",
                    i % 3 == 0 ? null : i * 3.7,
                    previous: i - 1,
                    before: $"n{(i - 1) % 7}") with
                {
                    At = FixedClock.At("10:00") +
                        TimeSpan.FromMinutes(i + 9 * random.NextDouble() * (i % 11 == 0 ? 60 : 0)),
                }).ToList();
        foreach (var entry in entries.SelectMany(e => (string[])[(e with { Reason = "unknown" }).ToJson(), e.ToJson()]))
            await store.AppendAsync(
                new Term("e", new CandidateId("n1", "1"), 9),
                Transition.Log,
                entry,
                Transition.Kept,
                CancellationToken.None);
        foreach (var damaged in (string[])
        [
            "{",
            "null",
            "{\"term\":1}",
            "{\"term\":1,\"node\":null,\"at\":\"2026-01-01T00:00:00Z\"}",
        ])
            await store.AppendAsync(
                new Term("e", new CandidateId("n1", "1"), 9),
                Transition.Log,
                damaged,
                Transition.Kept + 5,
                CancellationToken.None);
        var history = await Transition.ReadAllAsync(store, "e", CancellationToken.None);
        Assert.Equal(Transition.Kept / 2, history.Count);
        Assert.DoesNotContain(history, t => t.Reason == "unknown");
        var timeline = Build(Led("n4", 200, "13:20", [.. history]));
        AssertConsistent(timeline);
        Assert.True(
            timeline.Segments.Count(s => s.Kind == SegmentKind.Led) > 150, string.Join('\n', Describe(timeline)));
    }

    private static LeadershipTimeline Build(MonitorSnapshot snapshot) =>
        LeadershipTimeline.Build(snapshot, new FixedClock());

    private static string[] Describe(MonitorSnapshot snapshot) => Describe(Build(snapshot));

    private static string[] Describe(LeadershipTimeline timeline) => [.. timeline.Segments.Select(s =>
        $"{s.Kind} " +
        $"{(s.Node is null ? "" : s.Node + " ")}" +
        $"{(s.From == DateTimeOffset.MinValue ? "-" : $"{s.From:HH:mm:ss.fff}")} {s.To:HH:mm:ss.fff}")];

    /// <summary>
    /// Asserts that the timeline segments are contiguous from the minimum time to now, and that the leader changes are
    /// ordered and not in the future.
    /// </summary>
    private static void AssertConsistent(LeadershipTimeline timeline)
    {
        Assert.Equal(DateTimeOffset.MinValue, timeline.Segments[0].From);
        Assert.Equal(FixedClock.Now, timeline.Segments[^1].To);
        foreach (var (one, next) in timeline.Segments.Zip(timeline.Segments.Skip(1)))
            Assert.Equal(one.To, next.From);
        Assert.All(timeline.Segments, s => Assert.True(s.From < s.To || s == timeline.Segments[^1]));
        Assert.Equal(timeline.Transitions.Select(t => t.At).Order(), timeline.Transitions.Select(t => t.At));
        Assert.All(timeline.Transitions, t => Assert.True(t.At <= FixedClock.Now));
    }
}
