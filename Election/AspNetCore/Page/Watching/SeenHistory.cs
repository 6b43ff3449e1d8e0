using AspireElection.History;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// The history of an election as the page has observed it. It retains entries that the store has lost, and refines gaps
/// with the time at which a leader stopped responding to probes.
/// </summary>
internal sealed class SeenHistory
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<long, DateTimeOffset> _ends = [];
    private IReadOnlyList<Transition> _seen = [];

    /// <summary>The newest term whose entry the store has lost, or 0 if nothing was lost.</summary>
    public long LostUpTo { get; private set; }

    /// <summary>Records when the leader of a term stopped responding.</summary>
    public void Ended(long term, DateTimeOffset at)
    {
        _ends[term] = at;
        if (_ends.Count > Transition.Kept)
            _ends.Remove(_ends.Keys.Min());
    }

    /// <summary>Records that the leader of a term is responding.</summary>
    public void GoesOn(long term) => _ends.Remove(term);

    /// <summary>Merges the store's current history with the entries that it has lost.</summary>
    public IReadOnlyList<Transition> With(IReadOnlyList<Transition> written)
    {
        var kept = written.Select(t => t.Term).ToHashSet();
        var oldest = written.Count == 0 ? long.MaxValue : written[0].Term;
        // A full log evicts its oldest entries, which does not count as data loss.
        var lost = _seen.Where(t => !kept.Contains(t.Term) && (LostUpTo >= t.Term || written.Count < Transition.Kept / 2 || t.Term > oldest)).ToList();
        LostUpTo = lost.Count == 0 ? 0 : lost[^1].Term;
        return _seen = [.. lost.Concat(written.Select(Exactly)).OrderBy(t => t.Term).TakeLast(Transition.Kept)];
    }

    /// <summary>
    /// Makes a gap exact if the page saw the previous leader stop responding. The new leader can record only a lower
    /// and an upper bound.
    /// </summary>
    private Transition Exactly(Transition transition)
    {
        if (transition is not { IsAtLeast: true, LeaderlessMs: { } least } || !_ends.TryGetValue(transition.PreviousTerm, out var end))
            return transition;
        var most = least + transition.SilenceMs;
        var gap = (transition.At - end).TotalMilliseconds;
        // The two times come from different clocks, so a result outside the recorded bounds is ignored.
        return gap >= least - Tolerance.TotalMilliseconds && gap <= most + Tolerance.TotalMilliseconds
            ? transition with { LeaderlessMs = Math.Round(Math.Max(gap, least)), IsAtLeast = false }
            : transition;
    }
}
