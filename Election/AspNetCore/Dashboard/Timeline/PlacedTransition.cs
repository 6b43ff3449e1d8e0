using System.ComponentModel;
using AspireElection.History;

namespace AspireElection.Dashboard.Timeline;

/// <summary>A leader change with its position on the timeline.</summary>
/// <param name="Transition">The leader change as the new leader recorded it.</param>
/// <param name="At">
/// The time at which the leader change is drawn: between the adjacent changes, and never in the future.
/// </param>
/// <param name="Gap">The leaderless time before the leader change, or null if unknown.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PlacedTransition(Transition Transition, DateTimeOffset At, TimeSpan? Gap)
{
    private const double MaxMs = 10 * 365.0 * 24 * 3600 * 1000;
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    /// <summary>Whether the recorded leaderless time is only a lower bound.</summary>
    public bool IsAtLeast => Transition.IsAtLeast;

    /// <summary>The upper bound of the leaderless time, or null if unknown.</summary>
    public TimeSpan? MaxGap =>
        Transition.SilenceMs is > 0 and <= MaxMs and var silenceMs ? Gap + TimeSpan.FromMilliseconds(silenceMs) : Gap;

    /// <summary>
    /// How far the new leader's clock was ahead of the other clocks, or zero if the skew is under a second.
    /// </summary>
    public TimeSpan ClockAhead => (Transition.At - At).Duration() < Tolerance ? TimeSpan.Zero : Transition.At - At;

    /// <summary>
    /// Positions leader changes on the timeline. Terms are ordered, but their timestamps come from different clocks and
    /// may be out of order. The largest set of changes whose timestamps are in order keeps them and the rest are moved,
    /// so that one wrong clock does not displace all other changes.
    /// </summary>
    /// <param name="history">The leader changes in ascending order of term.</param>
    /// <param name="leader">
    /// The current leader. If its history entry has a future timestamp, the store's start time of the term is used.
    /// </param>
    /// <param name="until">The latest time for which the election's state is known.</param>
    public static IReadOnlyList<PlacedTransition> Place(
        IReadOnlyList<Transition> history, Leader? leader, DateTimeOffset until)
    {
        var timestamps =
            history.Select(t => t.At > until && leader is { } now && now.Term == t.Term ? now.Since : t.At).ToArray();
        var consistent = LongestNonDecreasing(timestamps, until);
        var placed = new PlacedTransition[history.Count];
        var next = consistent.Count;
        var later = until;
        for (var i = history.Count - 1; i >= 0; i--)
        {
            if (next > 0 && consistent[next - 1] == i)
            {
                next--;
                later = timestamps[i];
            }
            else
            {
                // Clamp an out-of-order timestamp between the previous in-order leader change and the next leader
                // change.
                var earlier = next > 0 ? timestamps[consistent[next - 1]] : DateTimeOffset.MinValue;
                later = Clamp(timestamps[i], earlier, later);
            }

            placed[i] = new PlacedTransition(history[i], later, GapOf(history[i]));
        }

        return placed;
    }

    private static DateTimeOffset Clamp(DateTimeOffset time, DateTimeOffset earliest, DateTimeOffset latest)
    {
        if (time > latest)
            return latest;
        return time < earliest ? earliest : time;
    }

    /// <summary>
    /// Returns the indices of a longest non-decreasing subsequence of the times up to <paramref name="until"/>.
    /// </summary>
    private static List<int> LongestNonDecreasing(DateTimeOffset[] times, DateTimeOffset until)
    {
        var ends = new List<int>();
        var before = new int[times.Length];
        for (var i = 0; i < times.Length; i++)
        {
            if (times[i] > until)
                continue;
            var (low, high) = (0, ends.Count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = times[ends[middle]] <= times[i] ? (middle + 1, high) : (low, middle);
            }

            before[i] = low == 0 ? -1 : ends[low - 1];
            if (low == ends.Count)
                ends.Add(i);
            else
                ends[low] = i;
        }

        var indices = new List<int>();
        for (var i = ends.Count == 0 ? -1 : ends[^1]; i >= 0; i = before[i])
            indices.Add(i);
        indices.Reverse();
        return indices;
    }

    /// <summary>
    /// Returns the leaderless time, or null if it is implausible (history entries from the store are untrusted). It is
    /// also null if the reason for the leader change is unknown, because the new leader then did not observe the end of
    /// the previous term.
    /// </summary>
    private static TimeSpan? GapOf(Transition transition) =>
        transition is { LeaderlessMs: >= 0 and <= MaxMs and var ms, Reason: not "unknown" }
            ? TimeSpan.FromMilliseconds(ms)
            : null;
}
