using System.ComponentModel;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Words;

/// <summary>The status of one or all elections, as shown in the status banner.</summary>
/// <param name="Condition">The condition of the election.</param>
/// <param name="Sentence">The headline of the banner.</param>
/// <param name="Title">The title of the browser tab: a symbol and a few words.</param>
/// <param name="Since">When the condition began, or null if unknown.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Verdict(Condition Condition, string Sentence, string Title, DateTimeOffset? Since)
{
    /// <summary>The text in front of the failover countdown, or null if no failover is expected.</summary>
    public string? Next { get; init; }

    /// <summary>The latest time at which another node takes over, or null if none can.</summary>
    public DateTimeOffset? NextBy { get; init; }

    internal static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(300);

    /// <summary>Returns the status of one election.</summary>
    public static Verdict Of(ElectionPicture snapshot, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        var name = snapshot.Election;
        if (snapshot.Trouble is { } trouble)
            return Unreachable(snapshot, trouble, now);
        if (!snapshot.IsComplete)
            return new(Condition.Looking, $"Loading {name} from the {snapshot.Store} store…", $"… {name}", null);
        if (snapshot.IsUntouched)
            return new(Condition.Empty, $"No workers have joined {name} yet.", $"○ no workers · {name}", null);
        if (snapshot.Leader is not { } leader)
            return Leaderless(snapshot, now);
        var overdue = -snapshot.LeaseLeft(clock);
        return overdue > Grace ? Overdue(snapshot, leader, now - overdue, now)
            : snapshot.SilentSince(leader) is { } silent ? Silent(snapshot, leader, silent + snapshot.LeaseLength, now - overdue, now)
            : snapshot.MissesRenewal(clock) ? Doubted(snapshot, leader, "has missed a renewal", "Unless it renews, failover occurs within", now - overdue, now)
            : Led(snapshot, leader, now);
    }

    /// <summary>Returns the overall status of several elections, which is that of the worst one.</summary>
    public static Verdict Of(IReadOnlyList<ElectionPicture> snapshots, TimeProvider clock)
    {
        var all = snapshots.Select(p => Of(p, clock)).ToList();
        var worst = all.MaxBy(v => v.Condition)!;
        if (all.Count == 1)
            return worst;
        if (worst.Condition == Condition.Fine)
        {
            var newest = all.Max(v => v.Since)!.Value;
            return new(Condition.Fine,
                $"Healthy: all {all.Count} elections have a leader, with no leader change since {Texts.Clock(newest, clock.GetUtcNow())} UTC.",
                $"✔ {all.Count} elections", newest);
        }

        var others = all.Count(v => v.Condition != Condition.Fine) - 1;
        return others == 0 ? worst : worst with
        {
            Sentence = $"{worst.Sentence} {Texts.Count(others, "other election needs", "other elections need")} attention too.",
        };
    }

    /// <summary>
    /// The status of a leader that does not respond to probes. Its last renewal preceded the failed probe, so its lease
    /// expires by <paramref name="atMost"/>. The limit matters because some stores keep reporting a later expiry
    /// until they revoke the lease.
    /// </summary>
    private static Verdict Silent(ElectionPicture snapshot, Leader leader, DateTimeOffset atMost, DateTimeOffset until, DateTimeOffset now) =>
        now < atMost + Grace ? Doubted(snapshot, leader, "is not responding", "Failover occurs within", until < atMost ? until : atMost, now)
            : new(
                Condition.Attention,
                $"{leader.NodeId}, the leader of {snapshot.Election}, is renewing its lease but not responding to this page.",
                $"▲ {leader.NodeId} is not responding · {snapshot.Election}",
                leader.Since);

    private static Verdict Doubted(ElectionPicture snapshot, Leader leader, string trouble, string next, DateTimeOffset until, DateTimeOffset now) => new(
        Condition.Attention,
        $"{leader.NodeId}, the leader of {snapshot.Election}, {trouble}.",
        $"▲ {leader.NodeId} {trouble} · {snapshot.Election}",
        snapshot.SilentSince(leader) ?? now)
    {
        Next = snapshot.HasOthers(leader, now) ? next : "No other candidate is available to take over",
        NextBy = snapshot.HasOthers(leader, now) ? until : null,
    };

    private static Verdict Led(ElectionPicture snapshot, Leader leader, DateTimeOffset now)
    {
        var leads = $"{leader.NodeId} has led {snapshot.Election} since {Texts.Clock(leader.Since, now)} UTC";
        return Flaws(snapshot, now) is { Length: > 0 } flaws
            ? new(Condition.Attention, $"{leads}, but {flaws}.", $"▲ {leader.NodeId} leads · {snapshot.Election}", leader.Since)
            : new(Condition.Fine, $"Healthy: {leads}.", $"✔ {leader.NodeId} leads · {snapshot.Election}", leader.Since);
    }

    private static string Flaws(ElectionPicture snapshot, DateTimeOffset now)
    {
        var failed = snapshot.Jobs.Where(j => j.State == "failed").Select(j => j.Job).ToList();
        var silent = snapshot.Members.Where(m => snapshot.IsSilent(m, now)).Select(m => m.Id.NodeId)
            // A restarted node is responsive even if its previous incarnation is still listed.
            .Except(snapshot.Members.Where(m => !snapshot.IsSilent(m, now)).Select(m => m.Id.NodeId)).ToList();
        string?[] flaws =
        [
            failed.Count == 0 ? null : $"the {(failed.Count == 1 ? "job" : "jobs")} {Listed(failed)} failed",
            silent.Count == 0 ? null : $"{Listed(silent)} stopped sending heartbeats",
        ];
        return string.Join(" and ", flaws.Where(f => f is not null));
    }

    private static string Listed(List<string> names) => names.Count switch
    {
        <= 2 => string.Join(" and ", names),
        _ => $"{names[0]}, {names[1]} and {names.Count - 2} more",
    };

    private static Verdict Overdue(ElectionPicture snapshot, Leader leader, DateTimeOffset ranOutAt, DateTimeOffset now)
    {
        var silentSince = snapshot.SilentSince(leader);
        return new(
            Condition.Leaderless,
            $"{snapshot.Election} has had no leader since {Texts.Clock(silentSince ?? ranOutAt, now)} UTC: "
                + (silentSince is null ? $"the lease of {leader.NodeId} expired." : $"{leader.NodeId} is not responding."),
            $"✖ no leader · {snapshot.Election}",
            silentSince ?? ranOutAt);
    }

    private static Verdict Leaderless(ElectionPicture snapshot, DateTimeOffset now)
    {
        var vacancy = snapshot.Vacancy!;
        var since = $"{(vacancy.AtLeast ? "at least " : "")}{Texts.Clock(vacancy.Since, now)} UTC";
        var why = snapshot.IsDeserted(now) ? ": no workers are running."
            : vacancy.Last is not { } last ? "."
            : vacancy.Released ? $": {last.NodeId} released the lease."
            : $": {last.NodeId} lost the lease.";
        return new(Condition.Leaderless, $"{snapshot.Election} has had no leader since {since}{why}",
            $"✖ no leader · {snapshot.Election}", vacancy.Since);
    }

    private static Verdict Unreachable(ElectionPicture snapshot, StoreTrouble trouble, DateTimeOffset now)
    {
        var since = Texts.Clock(trouble.Since, now);
        return new(
            Condition.Unreachable,
            snapshot.HeardAt is null
                ? $"The leader of {snapshot.Election} is unknown: the {snapshot.Store} store has been unavailable since the election page started at {since} UTC."
                : $"The leader of {snapshot.Election} is unknown: the {snapshot.Store} store has been unavailable since {since} UTC.",
            $"? {snapshot.Store} unavailable · {snapshot.Election}",
            trouble.Since);
    }
}
