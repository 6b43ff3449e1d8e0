using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;
using AspireElection.History;
using static AspireElection.Dashboard.Snapshots;

namespace AspireElection.Dashboard;

/// <summary>
/// Tests how the page reports a leader that appears to have failed, and history that the store has lost.
/// </summary>
public sealed class DoubtTests
{
    private static readonly ElectionPicture s_led = Led("a", 6, "14:03") with
    {
        Members = [.. new[] { "a", "b" }.Select(n => new Member("e", new CandidateId(n, n == "a" ? "1" : "2"), Role.Follower, 0, null, 0, FixedClock.Now, FixedClock.Now))],
        LeaseEndsAt = TimeSpan.TicksPerHour + TimeSpan.TicksPerSecond * 6,
        LeaseLength = TimeSpan.FromSeconds(10),
        RenewedAt = TimeSpan.TicksPerHour - TimeSpan.TicksPerSecond * 4,
        RenewalsApart = TimeSpan.FromSeconds(5),
    };

    [Fact]
    public void Unresponsive_leader_produces_a_warning_with_a_failover_countdown()
    {
        Assert.Equal(Condition.Fine, Of(s_led).Condition);
        var silent = s_led with { Life = new LeaderLife(6, FixedClock.At("14:09:58"), true, FixedClock.At("14:09:59")) };
        Assert.Equal(
            (Condition.Attention, "a, the leader of e, is not responding.", "Failover occurs within", FixedClock.At("14:10:06")),
            (Of(silent).Condition, Of(silent).Sentence, Of(silent).Next, Of(silent).NextBy!.Value));
        Assert.Equal(("No other candidate is available to take over", null), (Of(silent with { Members = [silent.Members[0]] }).Next, Of(silent with { Members = [silent.Members[0]] }).NextBy));
        // The leader has kept renewing for longer than a lease duration, so it is unreachable only from the page.
        Assert.Equal(
            ("a, the leader of e, is renewing its lease but not responding to this page.", null),
            (Of(silent with { Life = new LeaderLife(6, FixedClock.At("14:09"), true, FixedClock.At("14:09:01")) }).Sentence, Of(s_led).Next));
        // Probe results from an earlier term are ignored.
        Assert.Equal(Condition.Fine, Of(silent with { Life = silent.Life! with { Term = 5 } }).Condition);

        var over = Of(silent with { LeaseEndsAt = TimeSpan.TicksPerHour - TimeSpan.TicksPerSecond });
        Assert.Equal((Condition.Leaderless, "e has had no leader since 14:09:58 UTC: a is not responding."), (over.Condition, over.Sentence));
    }

    [Fact]
    public void Missed_renewal_produces_a_warning()
    {
        var late = Of(s_led with { RenewalsApart = TimeSpan.FromSeconds(3) });
        Assert.Equal((Condition.Attention, "a, the leader of e, has missed a renewal."), (late.Condition, late.Sentence));
    }

    [Fact]
    public void Leader_is_unresponsive_only_after_it_has_responded_and_recovers_on_the_next_response()
    {
        var at = FixedClock.Now;
        Assert.Null(LeaderLife.After(null, 6, at, CallAnswer.None));
        var there = LeaderLife.After(null, 6, at, CallAnswer.Follows);
        Assert.Null(there!.SilentSince);
        // The probe covers only the node's first election, which may be a different one.
        Assert.Null(LeaderLife.After(there, 6, at.AddSeconds(1), CallAnswer.Follows)!.SilentSince);
        var led = LeaderLife.After(there, 6, at, CallAnswer.Leads);
        var gone = LeaderLife.After(LeaderLife.After(led, 6, at.AddSeconds(1), CallAnswer.Follows), 6, at.AddSeconds(2), CallAnswer.None);
        Assert.Equal((at.AddSeconds(1), at.AddSeconds(0.5)), (gone!.SilentSince!.Value, gone.EndedAt!.Value));
        Assert.Null(LeaderLife.After(gone, 6, at.AddSeconds(3), CallAnswer.Leads)!.SilentSince);
        Assert.Equal(gone, LeaderLife.After(gone, 7, at.AddSeconds(3), CallAnswer.None));
    }

    [Fact]
    public void History_lost_by_the_store_is_retained_and_marked()
    {
        var seen = new SeenHistory();
        Transition[] before = [Change(5, "a", "14:01"), Change(6, "b", "14:02")];
        Assert.Equal(before, seen.With(before));
        Assert.Equal(0, seen.LostUpTo);
        Assert.Equal(before, seen.With([]));
        Assert.Equal(6, seen.LostUpTo);
        var next = Change(7, "a", "14:03");
        Assert.Equal([.. before, next], seen.With([next]));
        Assert.Equal(6, seen.LostUpTo);

        // A full log evicts its oldest entries, which does not count as data loss.
        var full = new SeenHistory();
        Transition[] many = [.. Enumerable.Range(1, Transition.Kept / 2 + 1).Select(i => Change(i, "a", "14:01"))];
        full.With(many[..^1]);
        Assert.Equal(many[1..], full.With(many[1..]));
        Assert.Equal(0, full.LostUpTo);
    }

    [Fact]
    public void Gap_is_exact_if_the_page_saw_the_previous_leader_stop_responding()
    {
        var seen = new SeenHistory();
        var entry = Change(6, "b", "14:03", 1000, "expired", 5, "a") with { IsAtLeast = true, Steps = [new("silence", 9000), new("grant", 1000)] };
        seen.Ended(5, FixedClock.At("14:02:53"));
        Assert.Equal((7000.0, false), (seen.With([entry])[0].LeaderlessMs!.Value, seen.With([entry])[0].IsAtLeast));
        // A time outside the recorded bounds indicates clock skew and is ignored.
        seen.Ended(5, FixedClock.At("13:00"));
        Assert.Equal(entry, seen.With([entry])[0]);
        seen.GoesOn(5);
        Assert.Equal(entry, seen.With([entry])[0]);
    }

    private static Verdict Of(ElectionPicture snapshot) => Verdict.Of(snapshot, new FixedClock());
}
