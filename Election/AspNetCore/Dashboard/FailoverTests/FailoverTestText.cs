using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.History;

namespace AspireElection.Dashboard.Drills;

/// <summary>Formats a failover test and its result for display.</summary>
internal static class DrillText
{
    /// <summary>Names the section that has the forms.</summary>
    public static string Heading(PageSettings settings) => settings.IsEmbedded ? "Commands" : "Failover tests";

    public static string Title(DrillRun drill) => drill switch
    {
        { Duration: { } length } => $"{drill.Kind.Title}, {length.TotalSeconds:0} s",
        { Job: { } job } => $"{drill.Kind.Title}: {job}",
        _ => drill.Kind.Title,
    };

    /// <summary>Names what a list of results contains.</summary>
    public static string Caption(IReadOnlyList<DrillRun> drills, PageSettings settings)
    {
        if (settings.IsEmbedded)
            return "Resignations that reached this replica";

        var commands = drills.Count(drill => drill.Kind.JobCommand is not null);
        if (commands == 0)
            return "Failover test results";

        return commands == drills.Count ? "Job command results" : "Failover test and job command results";
    }

    public static string Result(DrillRun drill) => drill switch
    {
        { State: DrillState.Asked } => "sending the request…",
        { State: DrillState.Watched, TargetsLeader: false } => "accepted; the target is not the leader…",
        { State: DrillState.Watched } => "accepted; waiting for the next leader…",
        { NextLeader: { } next } when next.NodeId == drill.PreviousLeader => $"{next.NodeId} became leader again",
        { NextLeader: { } next } => $"{next.NodeId} became leader",
        _ => drill.Note ?? "",
    };

    /// <summary>
    /// Formats how long the election had no leader during a failover test. The time comes from the scorecard if it has
    /// run the test, and otherwise from the history, whose entry arrives shortly after the new leader is elected.
    /// </summary>
    public static string LeaderlessTime(DrillRun drill, IReadOnlyList<MonitorSnapshot> snapshots)
    {
        if (drill.NextLeader is not { } next)
            return "–";

        if (drill.IsPolled)
            return drill.PolledGap is { } gap ? $"at most {UpperBound(gap)}" : "–";

        var snapshot = snapshots.First(each => each.Election == drill.Election);
        var placed = PlacedTransition.Place(snapshot.History, snapshot.Leader, DateTimeOffset.MaxValue)
            .LastOrDefault(each => each.Transition.Term == next.Term);
        return placed is null ? "–" : TransitionText.Gap(placed) ?? "unknown";
    }

    /// <summary>Formats a duration rounded up, so that it remains an upper bound.</summary>
    public static string UpperBound(TimeSpan gap)
    {
        var step = gap < TimeSpan.FromSeconds(1) ? 1 : 100;
        return GapText.Duration(Math.Ceiling(gap.TotalMilliseconds / step) * step);
    }
}
