using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.History;

namespace AspireElection.Dashboard.Formatting;

/// <summary>Summarizes an election in one line, for example <c>3 nodes, last handover 12 ms</c>.</summary>
internal static class HealthSummary
{
    public static string Format(MonitorSnapshot snapshot, LeadershipTimeline timeline, DateTimeOffset now)
    {
        var nodes = DisplayFormat.Count(snapshot.Members.Count, "node", "nodes") + snapshot.MemberNotes(now);
        var paused = JobLine.AllOf(snapshot, now).Count(job => job.IsPaused);
        return $"{nodes}, {LastChange(timeline)}" +
            (paused > 0 ? $", {DisplayFormat.Count(paused, "job", "jobs")} paused" : "");
    }

    private static string LastChange(LeadershipTimeline timeline)
    {
        if (timeline.Transitions.LastOrDefault(t => TransitionText.IsFailover(t.Transition)) is not { } last)
            return "no failovers recorded";
        var length = TransitionText.Gap(last) ?? "of unknown duration";
        return last.Transition.IsHandover
            ? $"last handover {length}"
            : $"last failover {length}, {TermEndText.Summarize(last.Transition)}";
    }
}
