using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Incidents;

/// <summary>A three-line Markdown summary of one leader change, for pasting into an incident ticket or chat.</summary>
internal static class IncidentReport
{
    private const int MostNamed = 5;

    /// <summary>
    /// Formats the three lines: the leader change, the leaderless time with its phases, and the current state.
    /// </summary>
    public static string Of(ElectionPicture snapshot, PlacedTransition placed, Course course, DateTimeOffset now) =>
        $"{Happened(snapshot, placed)}\n{Gap(placed)}\n{Present(snapshot, course, now)}\n";

    private static string Happened(ElectionPicture snapshot, PlacedTransition placed)
    {
        var transition = placed.Transition;
        var ending = TransitionWords.Ending(transition);
        var of = transition.PreviousTerm > 0 ? $" (term {transition.PreviousTerm})" : "";
        return $"**{Markdown.Escape(snapshot.Election)}**, {Texts.Iso(placed.At)}: {Markdown.Escape(ending)}{of}; "
            + $"**{Markdown.Escape(transition.Node)}** became leader in term {transition.Term}.";
    }

    private static string Gap(PlacedTransition placed)
    {
        var transition = placed.Transition;
        var length = !TransitionWords.IsFailover(transition) ? "No previous leader is known"
            : TransitionWords.Gap(placed) is { } gap ? $"No leader for **{gap}**"
            : "The leaderless time is unknown";
        var steps = transition.Steps.Take(12).Select(s => $"{Markdown.Escape(s.Name)} {Texts.Number(Math.Round(s.Ms, 1))} ms").ToList();
        return $"{length}; reason: {Markdown.Escape(transition.Reason)}{(steps.Count == 0 ? "" : $"; phases measured by the new leader: {string.Join(", ", steps)}")}.";
    }

    private static string Present(ElectionPicture snapshot, Course course, DateTimeOffset now)
    {
        var last = course.Stretches[^1];
        var seat = last.Kind switch
        {
            StretchKind.Led => $"{Markdown.Escape(last.Node!)} has led in term {last.Term} since {Texts.Iso(last.From)}",
            StretchKind.Leaderless => $"no leader since {Texts.Iso(last.From)}",
            _ => $"the leader is unknown because {Markdown.Escape(last.Why)}",
        };
        var silent = snapshot.Members.Count(m => snapshot.IsSilent(m, now));
        var members = Texts.Count(snapshot.Members.Count, "member", "members") + (silent > 0 ? $" ({silent} unresponsive)" : "");
        return $"As of {Texts.Iso(now)}: {seat}; {members}; {Jobs(snapshot)}.";
    }

    private static string Jobs(ElectionPicture snapshot)
    {
        var failed = snapshot.Jobs.Where(j => j.State == "failed").ToList();
        var jobs = Texts.Count(snapshot.Jobs.Count, "job", "jobs");
        if (failed.Count == 0)
            return $"{jobs}, none failed";
        var named = failed.Take(MostNamed).Select(j => Markdown.Escape(j.Job));
        return $"{jobs}, failed: {string.Join(", ", named)}{(failed.Count > MostNamed ? $" and {failed.Count - MostNamed} more" : "")}";
    }
}
