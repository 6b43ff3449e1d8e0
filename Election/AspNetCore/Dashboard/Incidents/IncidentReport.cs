using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.JobViews;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;

namespace AspireElection.Dashboard.Incidents;

/// <summary>A three-line Markdown summary of one leader change, for pasting into an incident ticket or chat.</summary>
internal static class IncidentReport
{
    private const int MaxListedJobs = 5;

    /// <summary>
    /// Formats the three lines of an incident summary: the leader change, the leaderless time with its phases, and the
    /// current state.
    /// </summary>
    public static string Format(
        MonitorSnapshot snapshot, PlacedTransition placed, LeadershipTimeline timeline, DateTimeOffset now) =>
        $"{ChangeLine(snapshot, placed)}\n{GapLine(placed)}\n{CurrentStateLine(snapshot, timeline, now)}\n";

    private static string ChangeLine(MonitorSnapshot snapshot, PlacedTransition placed)
    {
        var transition = placed.Transition;
        var ending = TransitionText.DescribeEnding(transition);
        var previousTerm = transition.PreviousTerm > 0 ? $" (term {transition.PreviousTerm})" : "";
        return $"**{Markdown.Escape(snapshot.Election)}**, {DisplayFormat.Iso(placed.At)}: "
        + $"{Markdown.Escape(ending)}{previousTerm}; "
            + $"**{Markdown.Escape(transition.Node)}** became leader in term {transition.Term}.";
    }

    private static string GapLine(PlacedTransition placed)
    {
        var transition = placed.Transition;
        var length = DescribeGap(placed);
        var steps = transition.Steps.Take(12)
            .Select(s => $"{Markdown.Escape(s.Name)} {DisplayFormat.Number(Math.Round(s.Ms, 1))} ms")
            .ToList();
        var phases = steps.Count == 0 ? "" : $"; phases measured by the new leader: {string.Join(", ", steps)}";
        return $"{length}; reason: {Markdown.Escape(transition.Reason)}{phases}.";
    }

    private static string DescribeGap(PlacedTransition placed)
    {
        if (!TransitionText.IsFailover(placed.Transition))
            return "No previous leader is known";

        var gap = TransitionText.Gap(placed);
        return gap is null ? "The leaderless time is unknown" : $"No leader for **{gap}**";
    }

    private static string CurrentStateLine(MonitorSnapshot snapshot, LeadershipTimeline timeline, DateTimeOffset now)
    {
        var last = timeline.Segments[^1];
        var leadership = last.Kind switch
        {
            SegmentKind.Led =>
                $"{Markdown.Escape(last.Node!)} has led in term {last.Term} since {DisplayFormat.Iso(last.From)}",
            SegmentKind.Leaderless when snapshot.AreAllCandidatesOnStandby(now) =>
                $"no leader since {DisplayFormat.Iso(last.From)}, and all candidates are on standby",
            SegmentKind.Leaderless => $"no leader since {DisplayFormat.Iso(last.From)}",
            _ => $"the leader is unknown because {Markdown.Escape(last.Reason)}",
        };
        var members = DisplayFormat.Count(snapshot.Members.Count, "member", "members") + snapshot.MemberNotes(now);
        return $"As of {DisplayFormat.Iso(now)}: {leadership}; {members}; {Jobs(JobLine.AllOf(snapshot, now))}.";
    }

    private static string Jobs(List<JobLine> all) =>
        DisplayFormat.Count(all.Count, "job", "jobs")
        + (ListJobs(all, ", failed", j => j.State.Status == LeaderJobStatus.Failed) ?? ", none failed")
        + ListJobs(all, "; paused", j => j.IsPaused)
        + ListJobs(all, "; disabled", j => j.State.Status == LeaderJobStatus.Disabled)
        + ListJobs(all, "; unreadable", j => j.IsUnreadable);

    private static string? ListJobs(List<JobLine> all, string label, Predicate<JobLine> predicate)
    {
        var jobs = all.FindAll(predicate);
        var named = jobs.Take(MaxListedJobs).Select(j => Markdown.Escape(j.Name));
        var more = jobs.Count > MaxListedJobs ? $" and {jobs.Count - MaxListedJobs} more" : "";
        return jobs.Count == 0 ? null : $"{label}: {string.Join(", ", named)}{more}";
    }
}
