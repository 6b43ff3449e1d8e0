using AspireElection.History;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// The history of an election as the dashboard has seen it. It outlives a store that lost its data, and knows of leaders that fell silent when
/// they ceased to answer.
/// </summary>
internal sealed class SeenHistory
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<long, DateTimeOffset> _ends = [];
    private IReadOnlyList<Transition> _seen = [];

    /// <summary>The newest term of which the store knows nothing any more; 0 where it knows all.</summary>
    public long LostUpTo { get; private set; }

    /// <summary>A leader ceased to answer.</summary>
    public void Ended(long term, DateTimeOffset at)
    {
        _ends[term] = at;
        if (_ends.Count > Transition.Kept)
            _ends.Remove(_ends.Keys.Min());
    }

    /// <summary>It answers again.</summary>
    public void GoesOn(long term) => _ends.Remove(term);

    /// <summary>What the store has written down now, with what it has lost.</summary>
    public IReadOnlyList<Transition> With(IReadOnlyList<Transition> written)
    {
        var kept = written.Select(t => t.Term).ToHashSet();
        var oldest = written.Count == 0 ? long.MaxValue : written[0].Term;
        // A log that is full drops its oldest entries, and has lost nothing.
        var lost = _seen.Where(t => !kept.Contains(t.Term) && (LostUpTo >= t.Term || written.Count < Transition.Kept / 2 || t.Term > oldest)).ToList();
        LostUpTo = lost.Count == 0 ? 0 : lost[^1].Term;
        return _seen = [.. lost.Concat(written.Select(Exactly)).OrderBy(t => t.Term).TakeLast(Transition.Kept)];
    }

    /// <summary>The successor of a leader that fell silent knows between which lengths the gap lies.</summary>
    private Transition Exactly(Transition transition)
    {
        if (transition is not { IsAtLeast: true, LeaderlessMs: { } least } || !_ends.TryGetValue(transition.PreviousTerm, out var end))
            return transition;
        var most = least + transition.SilenceMs;
        var gap = (transition.At - end).TotalMilliseconds;
        // Between two clocks: what cannot be is not believed.
        return gap >= least - Tolerance.TotalMilliseconds && gap <= most + Tolerance.TotalMilliseconds
            ? transition with { LeaderlessMs = Math.Round(Math.Max(gap, least)), IsAtLeast = false }
            : transition;
    }
}
