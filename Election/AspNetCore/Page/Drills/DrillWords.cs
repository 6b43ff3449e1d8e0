using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Drills;

/// <summary>Formats a drill for display.</summary>
internal static class DrillWords
{
    public static string Title(DrillRun drill) => drill switch
    {
        { For: { } length } => $"{drill.Kind.Title}, {length.TotalSeconds:0} s",
        { Job: { } job } => $"{drill.Kind.Title}: {job}",
        _ => drill.Kind.Title,
    };

    public static string Result(DrillRun drill) => drill switch
    {
        { State: DrillState.Asked } => "sending the request…",
        { State: DrillState.Watched } => "accepted; waiting for the next leader…",
        { Next: { } next } when next.NodeId == drill.LedBefore => $"{next.NodeId} became leader again in term {Texts.Term(next.Term)}",
        { Next: { } next } => $"{next.NodeId} became leader in term {Texts.Term(next.Term)}",
        _ => drill.Note ?? "",
    };

    /// <summary>
    /// Formats the leaderless time from the history, whose entry arrives shortly after the new leader.
    /// </summary>
    public static string Leaderless(DrillRun drill, IReadOnlyList<ElectionPicture> snapshots) =>
        drill.Next is { } next
        && snapshots.FirstOrDefault(p => p.Election == drill.Election) is { } snapshot
        && PlacedTransition.Place(snapshot.History, snapshot.Leader, DateTimeOffset.MaxValue).LastOrDefault(t => t.Transition.Term == next.Term) is { } placed
            ? TransitionWords.Gap(placed) ?? "unknown"
            : "–";
}
