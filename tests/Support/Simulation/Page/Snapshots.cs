using AspireElection.Dashboard.Watching;
using AspireElection.History;

namespace AspireElection.Tests.Page;

/// <summary>Creates election snapshots and transitions for the time of <see cref="FixedClock"/>.</summary>
internal static class Snapshots
{
    public static MonitorSnapshot Led(string node, long term, string since, params Transition[] history) =>
        new("e", "memory")
        {
            Leader = new Leader(node, "1", null, term, FixedClock.At(since)),
            LeaseEndsAt = TimeSpan.TicksPerHour + TimeSpan.TicksPerSecond,
            LeaseDuration = TimeSpan.FromSeconds(1),
            History = history,
            LastResponseAt = FixedClock.Now,
            IsComplete = true,
        };

    public static Transition Change(
        long term,
        string node,
        string at,
        double? leaderlessMs = null,
        string reason = "resigned",
        long previous = 0,
        string? before = null) => new()
        {
            Term = term,
            Node = node,
            At = FixedClock.At(at),
            LeaderlessMs = leaderlessMs,
            Reason = reason,
            PreviousTerm = previous,
            PreviousNode = before,
        };
}
