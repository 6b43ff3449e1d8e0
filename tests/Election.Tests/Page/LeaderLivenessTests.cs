using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Watching;
using AspireElection.History;
using AspireElection.Stores.Postgres;
using static AspireElection.Tests.Page.Snapshots;

namespace AspireElection.Tests.Page;

/// <summary>
/// Tests how the page reports a leader that appears to have failed, and history that the store has lost.
/// </summary>
public sealed class LeaderLivenessTests
{
    private static readonly Transition s_afterOutage = Change(6, "b", "14:03", 30_000, "disconnected", 5, "a") with
    {
        IsAtLeast = true,
        FollowsOutage = true,
        Steps = [new("silence", 9000), new("grant", 30_000)],
    };

    private static readonly MonitorSnapshot s_healthy = Led("a", 6, "14:03") with
    {
        Members =
        [
            .. new[] { "a", "b" }.Select(n =>
                new Member(
                    "e",
                    new CandidateId(n, n == "a" ? "1" : "2"),
                    Role.Follower,
                    0,
                    null,
                    0,
                    FixedClock.Now,
                    FixedClock.Now)),
        ],
        LeaseEndsAt = TimeSpan.TicksPerHour + TimeSpan.TicksPerSecond * 6,
        LeaseDuration = TimeSpan.FromSeconds(10),
        RenewedAt = TimeSpan.TicksPerHour - TimeSpan.TicksPerSecond * 4,
        RenewalInterval = TimeSpan.FromSeconds(5),
    };

    [Fact]
    public void Unresponsive_leader_produces_a_warning_with_a_failover_countdown()
    {
        Assert.Equal(Condition.Healthy, StatusOf(s_healthy).Condition);
        var unresponsive = s_healthy with
        {
            Liveness = new LeaderLiveness(6, FixedClock.At("14:09:58"), true, FixedClock.At("14:09:59")),
        };
        Assert.Equal(
            (
                Condition.Warning,
                "a, the leader of e, is not responding.",
                "Failover occurs within",
                FixedClock.At("14:10:06")),
            (
                StatusOf(unresponsive).Condition,
                StatusOf(unresponsive).Headline,
                StatusOf(unresponsive).CountdownLabel,
                StatusOf(unresponsive).FailoverBy!.Value));
        Assert.Equal(
            ("No other candidate is available to take over", null),
            (
                StatusOf(unresponsive with { Members = [unresponsive.Members[0]] }).CountdownLabel,
                StatusOf(unresponsive with { Members = [unresponsive.Members[0]] }).FailoverBy));
        // The leader has kept renewing for longer than a lease duration, so it is unreachable only from the page.
        Assert.Equal(
            ("a, the leader of e, is renewing its lease but not responding to this page.", null),
            (
                StatusOf(
                    unresponsive with
                    {
                        Liveness = new LeaderLiveness(6, FixedClock.At("14:09"), true, FixedClock.At("14:09:01")),
                    }).Headline,
                StatusOf(s_healthy).CountdownLabel));
        // Probe results from an earlier term are ignored.
        Assert.Equal(
            Condition.Healthy,
            StatusOf(unresponsive with { Liveness = unresponsive.Liveness! with { Term = 5 } }).Condition);

        var expired = StatusOf(unresponsive with { LeaseEndsAt = TimeSpan.TicksPerHour - TimeSpan.TicksPerSecond });
        Assert.Equal(
            (Condition.Leaderless, "e has had no leader since 14:09:58 UTC: a is not responding."),
            (expired.Condition, expired.Headline));
    }

    [Fact]
    public void Missed_renewal_produces_a_warning()
    {
        var late = StatusOf(s_healthy with { RenewalInterval = TimeSpan.FromSeconds(3) });
        Assert.Equal((Condition.Warning, "a, the leader of e, has missed a renewal."), (late.Condition, late.Headline));
    }

    [Fact]
    public async Task On_PostgreSQL_a_late_read_of_the_page_is_neither_a_missed_renewal_nor_an_expiry()
    {
        await using var store = new PostgresStore("Host=unused", new FixedClock());
        var late = s_healthy with { Store = store.Kind, RenewalInterval = TimeSpan.FromSeconds(3) };

        Assert.Equal(Condition.Healthy, StatusOf(late).Condition);
        Assert.Equal(Condition.Healthy, StatusOf(late with { LeaseEndsAt = 0 }).Condition);
    }

    [Fact]
    public void A_leader_that_denies_its_leadership_has_stepped_down()
    {
        var led = LeaderLiveness.After(null, 6, FixedClock.At("14:09:58"), ProbeResult.Leader);
        var denied = LeaderLiveness.After(led, 6, FixedClock.At("14:09:59"), ProbeResult.NotLeader);

        Assert.Equal("a, the leader of e, has stepped down.", StatusOf(s_healthy with { Liveness = denied }).Headline);
    }

    [Theory]
    [InlineData("14:09:55", false, false)]
    [InlineData("14:09:30", false, true)]
    [InlineData("14:09:55", true, true)]
    public void A_store_that_has_lost_its_members_proves_that_no_workers_run_only_after_their_heartbeats_are_due(
        string since, bool wasReleased, bool isKnown)
    {
        var vacancy = new Vacancy(FixedClock.At(since), false, s_healthy.Leader, wasReleased);

        var status = StatusOf(s_healthy with { Leader = null, Vacancy = vacancy, Members = [] });

        Assert.Equal(isKnown, status.Headline.Contains("no workers are running", StringComparison.Ordinal));
    }

    [Fact]
    public void Leader_is_unresponsive_only_after_it_has_responded_and_recovers_on_the_next_response()
    {
        var at = FixedClock.Now;
        Assert.Null(LeaderLiveness.After(null, 6, at, ProbeResult.NoResponse));
        var responding = LeaderLiveness.After(null, 6, at, ProbeResult.NotLeader);
        Assert.Null(responding!.UnresponsiveSince);
        // The liveness probe covers only the node's first election, which may not be the monitored election.
        Assert.Null(LeaderLiveness.After(responding, 6, at.AddSeconds(1), ProbeResult.NotLeader)!.UnresponsiveSince);
        var led = LeaderLiveness.After(responding, 6, at, ProbeResult.Leader);
        var failed = LeaderLiveness.After(
            LeaderLiveness.After(led, 6, at.AddSeconds(1), ProbeResult.NotLeader),
            6,
            at.AddSeconds(2),
            ProbeResult.NoResponse);
        Assert.Equal((at.AddSeconds(1), at.AddSeconds(0.5)), (failed!.UnresponsiveSince!.Value, failed.EndedAt!.Value));
        Assert.Null(LeaderLiveness.After(failed, 6, at.AddSeconds(3), ProbeResult.Leader)!.UnresponsiveSince);
        Assert.Equal(failed, LeaderLiveness.After(failed, 7, at.AddSeconds(3), ProbeResult.NoResponse));
    }

    [Fact]
    public void History_lost_by_the_store_is_retained_by_the_page_and_marked_as_lost()
    {
        var history = new ObservedHistory();
        Transition[] before = [Change(5, "a", "14:01"), Change(6, "b", "14:02")];
        Assert.Equal(before, history.Merge(before));
        Assert.Equal(0, history.LostUpToTerm);
        Assert.Equal(before, history.Merge([]));
        Assert.Equal(6, history.LostUpToTerm);
        var next = Change(7, "a", "14:03");
        Assert.Equal([.. before, next], history.Merge([next]));
        Assert.Equal(6, history.LostUpToTerm);

        // A full history log evicts its oldest entries, which does not count as data loss.
        var full = new ObservedHistory();
        Transition[] many = [.. Enumerable.Range(1, Transition.Kept / 2 + 1).Select(i => Change(i, "a", "14:01"))];
        full.Merge(many[..^1]);
        Assert.Equal(many[1..], full.Merge(many[1..]));
        Assert.Equal(0, full.LostUpToTerm);
    }

    [Fact]
    public void Leaderless_time_starts_when_the_page_killed_the_leader_whatever_its_probes_report()
    {
        var history = new ObservedHistory();
        var stored = Change(6, "b", "14:03", 3, "disconnected", 5, "a") with
        {
            IsAtLeast = true,
            Steps = [new("silence", 10_000)],
        };
        history.MarkKilled(5, stored.At.AddMilliseconds(-40));
        history.MarkResponsive(5);
        history.MarkUnresponsive(5, stored.At.AddSeconds(-1));

        var shown = history.Merge([stored])[0];
        Assert.Equal((40.0, false, 37.0), (shown.LeaderlessMs!.Value, shown.IsAtLeast, shown.Steps[0].Ms));
    }

    [Fact]
    public void Leaderless_time_is_exact_if_the_page_saw_the_previous_leader_stop_responding()
    {
        var history = new ObservedHistory();
        var entry = Change(6, "b", "14:03", 1000, "expired", 5, "a") with
        {
            IsAtLeast = true,
            Steps = [new("silence", 9000), new("grant", 1000)],
        };
        history.MarkUnresponsive(5, FixedClock.At("14:02:53"));
        Assert.Equal(
            (7000.0, false), (history.Merge([entry])[0].LeaderlessMs!.Value, history.Merge([entry])[0].IsAtLeast));
        // If the time at which the leader stopped responding is outside the bounds in the history entry, it indicates
        // clock skew and is ignored.
        history.MarkUnresponsive(5, FixedClock.At("13:00"));
        Assert.Equal(entry, history.Merge([entry])[0]);
        history.MarkResponsive(5);
        Assert.Equal(entry, history.Merge([entry])[0]);
    }

    [Theory]
    [InlineData(400)]
    [InlineData(8000)]
    public void After_an_outage_the_leaderless_time_excludes_the_time_in_which_the_page_saw_a_leader(int ledLongerMs)
    {
        var actualMs = s_afterOutage.LeaderlessMs!.Value - ledLongerMs;
        var end = s_afterOutage.At.AddMilliseconds(-actualMs);

        var shown = Refine(s_afterOutage, ProbeResult.Leader, end.AddMilliseconds(-250), end.AddMilliseconds(250));

        Assert.Equal(actualMs, shown.LeaderlessMs);
        Assert.False(shown.IsAtLeast);
        Assert.Equal(actualMs, shown.Steps.Sum(step => step.Ms));
    }

    [Theory]
    [InlineData(false, -25.5, -25)] // The node exited after it had stepped down.
    [InlineData(true, -31, -19)] // The page had no viewers between the probes.
    [InlineData(true, -5.5, -5)] // The page's clock is ahead, or the node led an election with a longer lease.
    public void Inconclusive_probes_do_not_shorten_an_outage(bool wasLeader, double respondedAt, double failedAt)
    {
        var response = wasLeader ? ProbeResult.Leader : ProbeResult.NotLeader;
        var takeover = s_afterOutage.At;

        var shown = Refine(s_afterOutage, response, takeover.AddSeconds(respondedAt), takeover.AddSeconds(failedAt));

        Assert.Equal(s_afterOutage, shown);
    }

    /// <summary>Returns a history entry as the page shows it after one successful and one failed probe.</summary>
    private static Transition Refine(
        Transition entry, ProbeResult response, DateTimeOffset respondedAt, DateTimeOffset failedAt)
    {
        var responding = LeaderLiveness.After(null, entry.PreviousTerm, respondedAt, response);
        var failed = LeaderLiveness.After(responding, entry.PreviousTerm, failedAt, ProbeResult.NoResponse)!;
        var history = new ObservedHistory();
        history.MarkUnresponsive(failed.Term, failed.EndedAt!.Value, failed.LedUntilEnd);
        return history.Merge([entry])[0];
    }

    private static StatusSummary StatusOf(MonitorSnapshot snapshot) => StatusSummary.Create(snapshot, new FixedClock());
}
