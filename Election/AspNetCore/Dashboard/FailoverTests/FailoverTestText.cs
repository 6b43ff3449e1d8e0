using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Timeline;
using AspireElection.Dashboard.Watching;
using AspireElection.History;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>Formats the measurements of a failover test for display.</summary>
internal static class FailoverTestText
{
    /// <summary>
    /// Formats how long the election had no leader during a failover test. The time comes from the scorecard if it has
    /// run the test, and otherwise from the history, whose entry arrives shortly after the new leader is elected.
    /// </summary>
    public static string LeaderlessTime(CommandRun test, IReadOnlyList<MonitorSnapshot> snapshots)
    {
        if (test.NextLeader is not { } next)
            return "–";

        if (test.IsPolled)
            return test.PolledGap is { } gap ? $"at most {UpperBound(gap)}" : "–";

        var snapshot = snapshots.First(each => each.Election == test.Election);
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
