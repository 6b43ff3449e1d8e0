using System.Collections.Concurrent;
using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Fences off earlier terms before a new term first reads the ledger, in a store whose grant cannot do that atomically.
/// A term that never reads, as in most partition moves, costs no write.
/// </summary>
/// <param name="writeFence">
/// Records a term as the ledger's last writer, and changes nothing else. It may throw <see cref="StaleTermException"/>.
/// </param>
internal sealed class FirstReadFence(Func<Term, Task> writeFence)
{
    private readonly ConcurrentDictionary<string, UnfencedTerm> _terms = new(StringComparer.Ordinal);

    /// <summary>Waits for a grant, and remembers its term until the next read of that election.</summary>
    public async ValueTask<Grant> TrackAsync(ValueTask<Grant> acquiring)
    {
        var grant = await acquiring;
        _terms.AddOrUpdate(
            grant.Term.Election,
            static (_, granted) => granted,
            static (_, known, granted) => known.Term.Token > granted.Term.Token ? known : granted,
            new UnfencedTerm(grant.Term));
        return grant;
    }

    /// <summary>Forgets a term, so that its node reads like any follower.</summary>
    public void Forget(Term term)
    {
        if (_terms.TryGetValue(term.Election, out var known) && known.Term == term)
            _terms.TryRemove(KeyValuePair.Create(term.Election, known));
    }

    public Task BeforeReadAsync(string election, CancellationToken cancellationToken) =>
        _terms.TryGetValue(election, out var unfenced)
            ? unfenced.Write.JoinAsync(() => FenceAsync(unfenced.Term)).AbandonOn(cancellationToken)
            : Task.CompletedTask;

    private async Task<bool> FenceAsync(Term term)
    {
        try
        {
            await writeFence(term);
        }
        catch (StaleTermException)
        {
            // An even newer term has fenced off the earlier ones.
        }

        Forget(term);
        return true;
    }

    private sealed record UnfencedTerm(Term Term)
    {
        public SharedCall<bool> Write { get; } = new();
    }
}
