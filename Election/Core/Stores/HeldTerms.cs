using System.Collections.Concurrent;

namespace AspireElection;

/// <summary>
/// The terms that a store has granted to candidates in this process, at most one per candidate and election.
/// </summary>
/// <typeparam name="TSeat">The state that the store keeps while a term lasts.</typeparam>
internal sealed class HeldTerms<TSeat>
    where TSeat : class
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), (long Token, TSeat Seat)> _held = new();

    public IEnumerable<TSeat> All => _held.Select(held => held.Value.Seat);

    /// <summary>
    /// Adds a term. Returns the lease of the candidate's previous term if it was never released because its work
    /// outlived it.
    /// </summary>
    public TSeat? Add(Term term, TSeat seat)
    {
        var before = RemoveAny(term.Election, term.Candidate);
        _held[KeyOf(term)] = (term.Token, seat);
        return before;
    }

    /// <summary>Returns the lease of this exact term, or null if it is not held.</summary>
    public TSeat? Of(Term term) => _held.TryGetValue(KeyOf(term), out var held) && held.Token == term.Token ? held.Seat : null;

    /// <summary>
    /// Removes this exact term and returns its lease to exactly one caller. Returns null if it is not held.
    /// </summary>
    public TSeat? Remove(Term term) => Of(term) is { } seat && _held.TryRemove(KeyValuePair.Create(KeyOf(term), (term.Token, seat))) ? seat : null;

    /// <summary>Removes whichever term the candidate holds and returns its lease.</summary>
    public TSeat? RemoveAny(string election, CandidateId id) => _held.TryRemove((election, id), out var held) ? held.Seat : null;

    private static (string, CandidateId) KeyOf(Term term) => (term.Election, term.Candidate);
}
