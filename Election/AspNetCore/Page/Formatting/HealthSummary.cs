using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.History;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Formatting;

/// <summary>
/// Summarizes an election in one line, for example <c>3 nodes, node-2 has led since 14:03, last failover 12 ms,
/// graceful</c>.
/// </summary>
internal static class HealthSummary
{
    public static string Format(MonitorSnapshot snapshot, LeadershipTimeline timeline, DateTimeOffset now)
    {
        var nodes = DisplayFormat.Count(snapshot.Members.Count, "node", "nodes") + snapshot.MemberNotes(now);
        var paused = snapshot.Jobs.Count(j => j.IsPaused && j.Status != LeaderJobStatus.Removed);
        return $"{nodes}, {CurrentLeader(snapshot, timeline.Segments[^1], now)}, {LastFailover(timeline)}" +
            (paused > 0 ? $", {DisplayFormat.Count(paused, "job", "jobs")} paused" : "");
    }

    private static string CurrentLeader(MonitorSnapshot snapshot, TimelineSegment last, DateTimeOffset now) =>
        last.Kind switch
        {
            // Take the start of the term from the lease, as the status banner does, so that the two show the same time.
            SegmentKind.Led when snapshot.Leader is { } leader && leader.Term == last.Term =>
                $"{last.Node} has led since {DisplayFormat.ShortTime(leader.Since, now)}",
            SegmentKind.Led => $"{last.Node} has led since {DisplayFormat.ShortTime(last.From, now)}",
            SegmentKind.Leaderless => $"no leader since {DisplayFormat.ShortTime(last.From, now)}",
            _ => "leader unknown",
        };

    private static string LastFailover(LeadershipTimeline timeline)
    {
        if (timeline.Transitions.LastOrDefault(t => TransitionText.IsFailover(t.Transition)) is not { } last)
            return "no failovers recorded";
        var length = TransitionText.Gap(last) ?? "of unknown duration";
        return $"last failover {length}, {TermEndText.Summarize(last.Transition)}";
    }
}
