using System.ComponentModel;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Formatting;

/// <summary>The status of one or all elections, as shown in the status banner.</summary>
/// <param name="Condition">The condition of the election.</param>
/// <param name="Headline">The headline of the status banner.</param>
/// <param name="Title">The title of the browser tab: a symbol and a few words.</param>
/// <param name="Since">When the election entered its current condition, or null if unknown.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StatusSummary(Condition Condition, string Headline, string Title, DateTimeOffset? Since)
{
    /// <summary>The headline with its links.</summary>
    public IReadOnlyList<TextPart> Parts { get; private init; } = [new(Headline)];

    /// <summary>The text in front of the failover countdown, or null if no failover is expected.</summary>
    public string? CountdownLabel { get; init; }

    /// <summary>The latest time at which another node takes over as leader, or null if none can.</summary>
    public DateTimeOffset? FailoverBy { get; init; }

    /// <summary>Returns the status of one election.</summary>
    public static StatusSummary Create(MonitorSnapshot snapshot, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        var name = snapshot.Election;
        if (snapshot.Outage is { } outage)
            return Unreachable(snapshot, outage, now);
        if (!snapshot.IsComplete)
            return new(Condition.Loading, $"Loading {name} from the {snapshot.Store} store…", $"… {name}", null);
        if (snapshot.IsUnused)
            return new(Condition.Empty, $"No workers have joined {name} yet.", $"○ no workers · {name}", null);
        if (snapshot.Leader is not { } leader)
            return Leaderless(snapshot, now);

        var overdue = -snapshot.LeaseRemaining(clock);
        if (snapshot.HasLeaseExpired(clock))
            return Expired(snapshot, leader, now - overdue, now);
        if (snapshot.UnresponsiveSince(leader) is { } unresponsiveSince)
            return Unresponsive(snapshot, leader, unresponsiveSince + snapshot.LeaseDuration, now - overdue, now);
        if (snapshot.IsRenewalOverdue(clock))
        {
            return Suspect(
                snapshot,
                leader,
                "has missed a renewal",
                "Unless it renews, failover occurs within",
                now - overdue,
                now);
        }

        return HasLeader(snapshot, leader, now);
    }

    /// <summary>Returns the overall status of several elections, which is that of the worst one.</summary>
    public static StatusSummary Create(IReadOnlyList<MonitorSnapshot> snapshots, TimeProvider clock)
    {
        var all = snapshots.Select(p => Create(p, clock)).ToList();
        var worst = all.MaxBy(v => v.Condition)!;
        if (all.Count == 1)
            return worst;
        if (worst.Condition == Condition.Healthy)
        {
            var newest = all.Max(v => v.Since)!.Value;
            return new(Condition.Healthy,
                $"Healthy: all {all.Count} elections have a leader, " +
                $"with no leader change since {DisplayFormat.Time(newest, clock.GetUtcNow())} UTC.",
                $"✔ {all.Count} elections", newest);
        }

        var others = all.Count(v => v.Condition != Condition.Healthy) - 1;
        var more = DisplayFormat.Count(others, "other election needs", "other elections need");
        return others == 0 ? worst : worst.Append([new($" {more} attention too.")]);
    }

    /// <summary>
    /// The status of a leader that does not respond to probes. Its last renewal preceded the failed probe, so its lease
    /// expires by <paramref name="latestExpiry"/>. This upper bound matters because some stores keep reporting a later
    /// expiry until they revoke the lease.
    /// </summary>
    private static StatusSummary Unresponsive(
        MonitorSnapshot snapshot,
        Leader leader,
        DateTimeOffset latestExpiry,
        DateTimeOffset reportedExpiry,
        DateTimeOffset now)
    {
        var hasSteppedDown = snapshot.Liveness!.HasSteppedDown;
        var symptom = hasSteppedDown ? "has stepped down" : "is not responding";
        if (now < latestExpiry + LeaseSnapshotExtensions.ExpiryGrace)
        {
            var failoverBy = snapshot.SeesRenewals && reportedExpiry < latestExpiry ? reportedExpiry : latestExpiry;
            return Suspect(snapshot, leader, symptom, "Failover occurs within", failoverBy, now);
        }

        // The leader has renewed since it denied leading, so another node with the same address has responded.
        if (snapshot.SeesRenewals && hasSteppedDown)
            return HasLeader(snapshot, leader, now);

        var contradiction = snapshot.SeesRenewals
            ? "is renewing its lease but not responding to this page"
            : "was last seen to hold the lock, but does not confirm that to this page";
        return new(
            Condition.Warning,
            $"{leader.NodeId}, the leader of {snapshot.Election}, {contradiction}.",
            $"▲ {leader.NodeId} is not responding · {snapshot.Election}",
            leader.Since);
    }

    private static StatusSummary Suspect(
        MonitorSnapshot snapshot,
        Leader leader,
        string symptom,
        string countdownLabel,
        DateTimeOffset until,
        DateTimeOffset now) => new(
        Condition.Warning,
        $"{leader.NodeId}, the leader of {snapshot.Election}, {symptom}.",
        $"▲ {leader.NodeId} {symptom} · {snapshot.Election}",
        snapshot.UnresponsiveSince(leader) ?? now)
        {
            CountdownLabel = snapshot.HasOtherCandidates(leader, now)
            ? countdownLabel
            : "No other candidate is available to take over",
            FailoverBy = snapshot.HasOtherCandidates(leader, now) ? until : null,
        };

    private static StatusSummary HasLeader(MonitorSnapshot snapshot, Leader leader, DateTimeOffset now)
    {
        var leads = $"{leader.NodeId} has led {snapshot.Election} since {DisplayFormat.Time(leader.Since, now)} UTC";
        var title = $"{leader.NodeId} leads · {snapshot.Election}";
        var warnings = WarningText.Describe(snapshot, now);
        return warnings.Count == 0
            ? new(Condition.Healthy, $"Healthy: {leads}.", $"✔ {title}", leader.Since)
            : new StatusSummary(Condition.Warning, $"{leads}, but ", $"▲ {title}", leader.Since)
                .Append([.. warnings, new(".")]);
    }

    private StatusSummary Append(List<TextPart> parts) => this with
    {
        Headline = Headline + string.Concat(parts.Select(part => part.Text)),
        Parts = [.. Parts, .. parts],
    };

    /// <summary>Returns the problems that live nodes report about their work.</summary>
    internal static IEnumerable<ProblemReport> GetReports(MonitorSnapshot snapshot, DateTimeOffset now) =>
        snapshot.Reports.Where(r => snapshot.Members.Any(m => r.IsFrom(m.Id) && !snapshot.IsUnresponsive(m, now)));

    private static StatusSummary Expired(
        MonitorSnapshot snapshot, Leader leader, DateTimeOffset expiredAt, DateTimeOffset now)
    {
        var unresponsiveSince = snapshot.UnresponsiveSince(leader);
        return new(
            Condition.Leaderless,
            $"{snapshot.Election} has had no "
            + $"leader since {DisplayFormat.Time(unresponsiveSince ?? expiredAt, now)} UTC: "
                + (unresponsiveSince is null || snapshot.Liveness!.HasSteppedDown
                    ? $"the lease of {leader.NodeId} expired."
                    : $"{leader.NodeId} is not responding."),
            $"✖ no leader · {snapshot.Election}",
            unresponsiveSince ?? expiredAt);
    }

    private static StatusSummary Leaderless(MonitorSnapshot snapshot, DateTimeOffset now)
    {
        var vacancy = snapshot.Vacancy!;
        var since = $"{(vacancy.IsLowerBound ? "at least " : "")}{DisplayFormat.Time(vacancy.Since, now)} UTC";
        var reason = LeaderlessReason(snapshot, vacancy, now);
        var ending = reason is null ? "." : $": {reason}.";
        return new(Condition.Leaderless, $"{snapshot.Election} has had no leader since {since}{ending}",
            $"✖ no leader · {snapshot.Election}", vacancy.Since);
    }

    /// <summary>Returns why the election has no leader, or null if the reason is unknown.</summary>
    private static string? LeaderlessReason(MonitorSnapshot snapshot, Vacancy vacancy, DateTimeOffset now)
    {
        if (snapshot.HasNoLiveNodes(now))
            return "no workers are running";
        if (snapshot.AreAllCandidatesOnStandby(now))
            return "all candidates are on standby";
        return vacancy.Cause;
    }

    private static StatusSummary Unreachable(MonitorSnapshot snapshot, StoreOutage outage, DateTimeOffset now)
    {
        var since = DisplayFormat.Time(outage.Since, now);
        return new(
            Condition.Unreachable,
            snapshot.LastResponseAt is null
                ? $"The leader of {snapshot.Election} is unknown: " +
                  $"the {snapshot.Store} store has been unavailable since the election page started at {since} UTC."
                : $"The leader of {snapshot.Election} is unknown: " +
                  $"the {snapshot.Store} store has been unavailable since {since} UTC.",
            $"? {snapshot.Store} unavailable · {snapshot.Election}",
            outage.Since);
    }
}
