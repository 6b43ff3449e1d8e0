using System.Collections.Concurrent;

namespace AspireElection;

/// <summary>The terms that a store has granted to candidates of this process: one for each candidate in an election.</summary>
/// <typeparam name="TSeat">What the store keeps while the term lasts.</typeparam>
internal sealed class HeldTerms<TSeat>
    where TSeat : class
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), (long Token, TSeat Seat)> _held = new();

    public IEnumerable<TSeat> All => _held.Select(held => held.Value.Seat);

    /// <summary>Answers the seat of the candidate's term before, if that was never given back: its work outlived it.</summary>
    public TSeat? Add(Term term, TSeat seat)
    {
        var before = RemoveAny(term.Election, term.Candidate);
        _held[KeyOf(term)] = (term.Token, seat);
        return before;
    }

    /// <summary>Null unless this very term is held.</summary>
    public TSeat? Of(Term term) => _held.TryGetValue(KeyOf(term), out var held) && held.Token == term.Token ? held.Seat : null;

    /// <summary>Answers its seat, to one caller alone; null unless this very term was held.</summary>
    public TSeat? Remove(Term term) => Of(term) is { } seat && _held.TryRemove(KeyValuePair.Create(KeyOf(term), (term.Token, seat))) ? seat : null;

    /// <summary>Removes whichever term the candidate holds, and answers its seat.</summary>
    public TSeat? RemoveAny(string election, CandidateId id) => _held.TryRemove((election, id), out var held) ? held.Seat : null;

    private static (string, CandidateId) KeyOf(Term term) => (term.Election, term.Candidate);
}
