using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.Dashboard.Words;

namespace AspireElection.Dashboard.Drills;

/// <summary>A drill for people.</summary>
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
        { State: DrillState.Asked } => "asking the node…",
        { State: DrillState.Watched } => "accepted; watching the seat…",
        { Next: { } next } when next.NodeId == drill.LedBefore => $"{next.NodeId} leads again, in term {Texts.Term(next.Term)}",
        { Next: { } next } => $"{next.NodeId} leads in term {Texts.Term(next.Term)}",
        _ => drill.Note ?? "",
    };

    /// <summary>As it stands in the history, which comes a moment after the next leader was seen.</summary>
    public static string Leaderless(DrillRun drill, IReadOnlyList<ElectionPicture> pictures) =>
        drill.Next is { } next
        && pictures.FirstOrDefault(p => p.Election == drill.Election) is { } picture
        && PlacedTransition.Place(picture.History, picture.Leader, DateTimeOffset.MaxValue).LastOrDefault(t => t.Transition.Term == next.Term) is { } placed
            ? TransitionWords.Gap(placed) ?? "not known"
            : "–";
}
