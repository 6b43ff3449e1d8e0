using AspireElection.History;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// The history of an election as the election page has observed it. It retains entries that the store has lost, and
/// refines each leaderless time with the time at which the previous leader was killed or stopped responding to probes.
/// </summary>
internal sealed class ObservedHistory
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<long, ObservedEnd> _ends = [];
    private readonly Dictionary<long, ObservedEnd> _kills = [];
    private IReadOnlyList<Transition> _observed = [];

    /// <summary>The newest term whose history entry the store has lost, or 0 if nothing was lost.</summary>
    public long LostUpToTerm { get; private set; }

    /// <summary>Records when the leader of a term stopped responding.</summary>
    public void MarkUnresponsive(long term, DateTimeOffset at, bool ledUntilEnd = false) =>
        Record(_ends, term, new ObservedEnd(at, ledUntilEnd));

    /// <summary>Records when a failover test killed the leader of a term, which is more exact than any probe.</summary>
    public void MarkKilled(long term, DateTimeOffset at) =>
        Record(_kills, term, new ObservedEnd(at, LedUntilEnd: false));

    /// <summary>Records that the leader of a term is responding.</summary>
    public void MarkResponsive(long term) => _ends.Remove(term);

    /// <summary>
    /// Merges the store's current history of leader changes with the previously observed entries that the store has
    /// lost.
    /// </summary>
    public IReadOnlyList<Transition> Merge(IReadOnlyList<Transition> stored)
    {
        var kept = stored.Select(t => t.Term).ToHashSet();
        var oldest = stored.Count == 0 ? long.MaxValue : stored[0].Term;
        // A full history evicts its oldest entries, which does not count as data loss in the store.
        var lost = _observed.Where(t =>
            !kept.Contains(t.Term) && (LostUpToTerm >= t.Term || stored.Count < Transition.Kept / 2 || t.Term > oldest))
            .ToList();
        LostUpToTerm = lost.Count == 0 ? 0 : lost[^1].Term;
        return _observed = [.. lost.Concat(stored.Select(RefineGap)).OrderBy(t => t.Term).TakeLast(Transition.Kept)];
    }

    private static void Record(Dictionary<long, ObservedEnd> ends, long term, ObservedEnd end)
    {
        ends[term] = end;
        if (ends.Count > Transition.Kept)
            ends.Remove(ends.Keys.Min());
    }

    /// <summary>
    /// Makes the leaderless time of a leader change exact if the election page saw the previous leader stop responding.
    /// The new leader can record only a range.
    /// </summary>
    private Transition RefineGap(Transition transition)
    {
        if (transition is not { IsAtLeast: true, LeaderlessMs: { } min })
            return transition;
        var term = transition.PreviousTerm;
        if (!_kills.TryGetValue(term, out var end) && !_ends.TryGetValue(term, out end))
            return transition;
        var max = min + transition.SilenceMs;
        var gap = (transition.At - end.At).TotalMilliseconds;
        // The new leader may have missed the last renewals before an outage, so its lower bound can be too high by
        // about one trust window.
        if (transition.FollowsOutage && end.LedUntilEnd && gap > 0 && gap < min)
            min = Math.Max(gap, min - transition.SilenceMs);

        // The leader change and the failed probe are timed by different clocks, so a leaderless time outside the
        // recorded bounds is ignored.
        if (gap < min - Tolerance.TotalMilliseconds || gap > max + Tolerance.TotalMilliseconds)
            return transition;

        var silence = Math.Max(gap - min, 0);
        return transition with
        {
            LeaderlessMs = Math.Round(min + silence),
            IsAtLeast = false,
            Steps = [.. transition.Steps.Select(step => RefineStep(step, silence, grant: min))],
        };
    }

    private static TransitionStep RefineStep(TransitionStep step, double silence, double grant) => step.Name switch
    {
        "silence" => step with { Ms = silence },
        "grant" => step with { Ms = grant },
        _ => step,
    };

    private readonly record struct ObservedEnd(DateTimeOffset At, bool LedUntilEnd);
}
