using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Incidents;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;
using static AspireElection.Tests.Page.Snapshots;

namespace AspireElection.Tests.Page;

/// <summary>Tests the display text of transitions, health summaries, past times and incident reports.</summary>
public sealed class DisplayTextTests
{
    private static readonly MonitorSnapshot s_afterHandover = Led(
        "node-2",
        6,
        "14:03",
        Change(5, "node-1", "14:01", reason: "first"),
        Change(6, "node-2", "14:03", 12.3, previous: 5, before: "node-1") with
        {
            Steps = [new("drain", 3.25), new("release", 2), new("grant", 7.05), new("first job", 4)],
        });

    [Theory]
    [InlineData("resigned", 12.0, "a", "a resigned; b took over after 12 ms")]
    [InlineData("preempted", 0.4, "a", "a yielded to a higher-priority candidate; b took over after less than 1 ms")]
    [InlineData("stopped", 2500.0, "a", "a shut down and handed over; b took over after 2.5 s")]
    [InlineData("expired", 120.0, "a", "a stopped renewing its lease; b took over after 120 ms")]
    [InlineData("died", 30.0, "a", "the process of a exited; b took over after 30 ms")]
    [InlineData("disconnected", 150.0, "a", "a lost its connection to the store; b took over after 150 ms")]
    [InlineData("lost", null, "a", "a lost the lease; b took over after an unknown time")]
    [InlineData("resigned", 12.0, "b", "b resigned; b became leader again after 12 ms")]
    [InlineData("unknown", null, null, "the previous leader is unknown; b took over after an unknown time")]
    [InlineData("first", null, null, "b became the first leader on record")]
    public void Leader_change_is_described_with_its_reason_and_leaderless_time(
        string reason, double? gap, string? before, string expected)
    {
        var timeline = LeadershipTimeline.Build(
            Led("b", 6, "14:03", Change(6, "b", "14:03", gap, reason, 5, before)), new FixedClock());
        Assert.Equal(expected, TransitionText.Describe(timeline.Transitions[0]));
    }

    [Fact]
    public void Both_bounds_of_the_leaderless_time_are_shown_in_every_text()
    {
        var snapshot = Led(
            "b",
            6,
            "14:03",
            Change(6, "b", "14:03", 7300, "expired", 5, "a") with
            {
                IsAtLeast = true,
                Steps = [new("silence", 1999.9), new("grant", 7300)],
            });
        var timeline = LeadershipTimeline.Build(snapshot, new FixedClock());
        Assert.Equal(
            "a stopped renewing its lease; b took over after 7.3 s to 9.3 s",
            TransitionText.Describe(timeline.Transitions[0]));
        Assert.EndsWith(
            "last failover 7.3 s to 9.3 s, after a stopped renewing its lease",
            HealthOf(snapshot),
            StringComparison.Ordinal);
        Assert.Contains("No leader for **7.3 s to 9.3 s**", Report(snapshot), StringComparison.Ordinal);
        Assert.Equal(
            TimeSpan.FromSeconds(7.3), Assert.Single(timeline.Segments, s => s.Kind == SegmentKind.Leaderless).Length);
    }

    /// <summary>
    /// Older worker versions recorded a leaderless time of a few milliseconds even if the reason for the leader change
    /// was unknown.
    /// </summary>
    [Fact]
    public void Leaderless_time_of_a_leader_change_with_an_unknown_reason_is_shown_as_unknown()
    {
        var snapshot = Led("b", 6, "14:03", Change(6, "b", "14:03", 1, "unknown", 5, "a"));
        Assert.EndsWith(
            "b took over after an unknown time",
            TransitionText.Describe(LeadershipTimeline.Build(snapshot, new FixedClock()).Transitions[0]),
            StringComparison.Ordinal);
        Assert.Contains("The leaderless time is unknown", Report(snapshot), StringComparison.Ordinal);
    }

    [Fact]
    public void Health_summary_names_the_node_count_and_the_last_leader_change()
    {
        Assert.Equal("0 nodes, last handover 12 ms", HealthOf(s_afterHandover));
        Assert.Equal("0 nodes, no failovers recorded", HealthOf(Led("n1", 5, "14:03")));
        Assert.EndsWith("last failover 2.1 s, after n1 stopped renewing its lease", HealthOf(
            Led("n2", 6, "14:03", Change(6, "n2", "14:03", 2100, "expired", 5, "n1"))), StringComparison.Ordinal);
        Assert.EndsWith("last failover 30 ms, after the process of n1 exited", HealthOf(
            Led("n2", 6, "14:03", Change(6, "n2", "14:03", 30, "died", 5, "n1"))), StringComparison.Ordinal);
    }

    [Fact]
    public void Summary_of_a_past_time_names_the_leader_at_that_time_and_what_followed()
    {
        Assert.Equal(
            ("At 14:02:00 UTC, node-1 had led e in term 5 since 14:01:00.",
                "The term lasted 1 min 59 s, until 14:02:59. Then there was no leader for 12 ms: node-1 resigned."),
            Summarize("14:02"));
        Assert.Equal(
            ("At 14:02:59 UTC, e had been without a leader since 14:02:59: node-1 resigned.",
                "The gap lasted 12 ms, until 14:03:00. Then node-2 became leader in term 6."),
            Summarize("14:02:59.995"));
        Assert.Equal(
            ("At 14:03:00 UTC, node-2 had led e in term 6 since 14:03:00.", "It is still the leader after 7 min 0 s."),
            Summarize("14:03"));
        Assert.Equal(
            ("The leader of e at 09:00:00 UTC is unknown because no earlier leader is recorded.",
                "Data is available from 14:01:00. Then node-1 became leader in term 5."),
            Summarize("09:00"));

        static (string, string) Summarize(string at)
        {
            var summary = HistoricalSummary.Create(
                "e", LeadershipTimeline.Build(s_afterHandover, new FixedClock()), FixedClock.At(at), FixedClock.Now);
            return (summary.Headline, summary.Detail);
        }
    }

    [Fact]
    public void Incident_report_lists_the_leader_change_the_leaderless_time_and_the_current_state()
    {
        var snapshot = s_afterHandover with
        {
            Jobs =
            [
                new JobState { Job = "a_b", Schedule = "once", State = "failed" },
                new JobState { Job = "c", Schedule = "once", State = "done" },
            ],
        };
        Assert.Equal(
            "**e**, 2026-11-21T14:03:00.000Z: node-1 resigned (term 5); **node-2** became leader in term 6.\n"
                + "No leader for **12 ms**; reason: resigned; phases measured by the new leader: "
                + "drain 3.2 ms, release 2 ms, grant 7 ms, first job 4 ms.\n"
                + "As of 2026-11-21T14:10:00.000Z: node-2 has led in term 6 since 2026-11-21T14:03:00.000Z; "
                + "0 members; 2 jobs, failed: a\\_b.\n",
            Report(snapshot));
    }

    [Fact]
    public void Names_in_an_incident_report_cannot_inject_line_breaks_or_markup()
    {
        const string odd = "a\n# b\u2028[x](http://evil) <b> `c` *d* |\u202e@e";
        var snapshot =
            Led(odd, 6, "14:03", Change(6, odd, "14:03", 12, "**x**\n", 5, odd) with { Steps = [new(odd, 1)] });
        var report = Report(snapshot);
        Assert.Equal(3, report.Count(c => c == '\n'));
        Assert.Contains(
            "**``a # b [x](http://evil) <b> `c` *d* | @e``** became leader", report, StringComparison.Ordinal);
        Assert.DoesNotContain('\u202e', report);
        Assert.DoesNotContain('\u2028', report);
    }

    [Fact]
    public void Failover_phases_fill_the_breakdown_bar_contiguously()
    {
        var breakdown = FailoverBreakdown.OfLast(LeadershipTimeline.Build(s_afterHandover, new FixedClock()))!;
        Assert.Equal(16.3, breakdown.TotalMs, 6);
        Assert.Equal(100, breakdown.Phases[^1].Left + breakdown.Phases[^1].Width, 6);
        foreach (var (one, next) in breakdown.Phases.Zip(breakdown.Phases.Skip(1)))
            Assert.Equal(one.Left + one.Width, next.Left, 6);
        Assert.Null(
            FailoverBreakdown.OfLast(
                LeadershipTimeline.Build(
                    Led("n", 5, "14:01", Change(5, "n", "14:01", reason: "first")), new FixedClock())));

        var odd = Led(
            "b",
            6,
            "14:03",
            Change(6, "b", "14:03", 12) with { Steps = [new("x", -4), new("y", double.MaxValue), new("grant", 0)] });
        Assert.Equal(0, FailoverBreakdown.OfLast(LeadershipTimeline.Build(odd, new FixedClock()))!.TotalMs);
    }

    private static string HealthOf(MonitorSnapshot snapshot) =>
        HealthSummary.Format(snapshot, LeadershipTimeline.Build(snapshot, new FixedClock()), FixedClock.Now);

    private static string Report(MonitorSnapshot snapshot)
    {
        var timeline = LeadershipTimeline.Build(snapshot, new FixedClock());
        return IncidentReport.Format(snapshot, timeline.Transitions[^1], timeline, FixedClock.Now);
    }
}
