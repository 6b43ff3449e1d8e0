using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Words;

/// <summary>
/// Summarizes an election in one line, for example <c>3 nodes, node-2 has led since 14:03, last failover 12 ms,
/// graceful</c>.
/// </summary>
internal static class HealthLine
{
    public static string Of(ElectionPicture snapshot, Course course, DateTimeOffset now)
    {
        var silent = snapshot.Members.Count(m => snapshot.IsSilent(m, now));
        var nodes = Texts.Count(snapshot.Members.Count, "node", "nodes") + (silent > 0 ? $" ({silent} unresponsive)" : "");
        return string.Join(", ", [nodes, Seat(snapshot, course.Stretches[^1], now), LastFailover(course)]);
    }

    private static string Seat(ElectionPicture snapshot, Stretch last, DateTimeOffset now) => last.Kind switch
    {
        // Use the same clock as the status banner, so that the two times agree.
        StretchKind.Led when snapshot.Leader is { } leader && leader.Term == last.Term => $"{last.Node} has led since {Texts.Minute(leader.Since, now)}",
        StretchKind.Led => $"{last.Node} has led since {Texts.Minute(last.From, now)}",
        StretchKind.Leaderless => $"no leader since {Texts.Minute(last.From, now)}",
        _ => "leader unknown",
    };

    private static string LastFailover(Course course)
    {
        if (course.Transitions.LastOrDefault(t => TransitionWords.IsFailover(t.Transition)) is not { } last)
            return "no failovers recorded";
        var length = TransitionWords.Gap(last) ?? "of unknown duration";
        return $"last failover {length}, " + last.Transition.Reason switch
        {
            _ when TransitionWords.IsGraceful(last.Transition) => "graceful",
            "expired" => $"after {last.Transition.PreviousNode ?? "the leader"} stopped renewing its lease",
            "died" => $"after the process of {last.Transition.PreviousNode ?? "the leader"} exited",
            "disconnected" => $"after the connection of {last.Transition.PreviousNode ?? "the leader"} closed",
            "lost" => $"after {last.Transition.PreviousNode ?? "the leader"} lost the lease",
            _ => "reason unknown",
        };
    }
}
