using System.Collections.Concurrent;

namespace AspireElection;

/// <summary>
/// The terms that a store has granted to candidates in this process, at most one per candidate and election.
/// </summary>
/// <typeparam name="TLease">The state that the store keeps while a term lasts.</typeparam>
internal sealed class HeldTerms<TLease>
    where TLease : class
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), (long Token, TLease Lease)> _leadership =
        new();

    public IEnumerable<TLease> All => _leadership.Select(entry => entry.Value.Lease);

    /// <summary>
    /// Adds a held term. Returns the lease of the candidate's previous term if that lease was never released because
    /// the leader work outlived the term.
    /// </summary>
    public TLease? Add(Term term, TLease lease)
    {
        var previous = RemoveAny(term.Election, term.Candidate);
        _leadership[KeyOf(term)] = (term.Token, lease);
        return previous;
    }

    /// <summary>Returns the lease of this exact term, or null if it is not held.</summary>
    public TLease? Find(Term term) =>
        _leadership.TryGetValue(KeyOf(term), out var entry) && entry.Token == term.Token ? entry.Lease : null;

    /// <summary>
    /// Removes this exact term and returns its lease to exactly one caller. Returns null if it is not held.
    /// </summary>
    public TLease? Remove(Term term) =>
        Find(term) is { } lease && _leadership.TryRemove(KeyValuePair.Create(KeyOf(term), (term.Token, lease)))
            ? lease
            : null;

    /// <summary>Removes whichever term the candidate holds and returns its lease.</summary>
    public TLease? RemoveAny(string election, CandidateId id) =>
        _leadership.TryRemove((election, id), out var entry) ? entry.Lease : null;

    private static (string, CandidateId) KeyOf(Term term) => (term.Election, term.Candidate);
}
