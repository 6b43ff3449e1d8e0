using System.Collections.Concurrent;

namespace AspireElection.Stores.Redis;

/// <summary>
/// The terms that were granted through this store. Their candidates renew at once when the connection breaks or comes
/// back: the server behind it may have been restarted empty, or be another one.
/// </summary>
internal sealed class HeldTerms : IConnectionListener
{
    private readonly ConcurrentDictionary<(string Election, CandidateId Id), (Term Term, Candidacy Candidacy, LeaderConnection? Connection)> _held = new();

    /// <param name="term">What was granted.</param>
    /// <param name="candidacy">To whom.</param>
    /// <param name="connection">With which it ends; null: with its lease alone.</param>
    public void Add(Term term, Candidacy candidacy, LeaderConnection? connection)
    {
        // A term whose work outlived it was never given back.
        if (_held.TryGetValue((term.Election, term.Candidate), out var before))
            before.Connection?.Dispose();
        _held[(term.Election, term.Candidate)] = (term, candidacy, connection);
        connection?.Begin();
    }

    public LeaderConnection? ConnectionOf(Term term) => _held.TryGetValue((term.Election, term.Candidate), out var held) && held.Term == term ? held.Connection : null;

    public void Remove(Term term)
    {
        if (!_held.TryGetValue((term.Election, term.Candidate), out var held) || held.Term != term)
            return;
        _held.TryRemove(KeyValuePair.Create((term.Election, term.Candidate), held));
        held.Connection?.Dispose();
    }

    /// <summary>The store is closed.</summary>
    public void EndConnections()
    {
        foreach (var (_, _, connection) in _held.Values)
            connection?.End();
    }

    public void ConnectionBroke() => RenewAll();

    public void ConnectionCameBack() => RenewAll();

    private void RenewAll()
    {
        foreach (var (_, candidacy, _) in _held.Values)
            candidacy.RenewNow();
    }
}
