namespace AspireElection.Stores.InProcess;

/// <summary>The in-memory ledger of one election, fenced by the newest term that has read or written.</summary>
internal sealed class TermLedger
{
    private readonly Lock _gate = new();
    private readonly LedgerDocument _document = new([], []);
    private Term? _fence;

    /// <param name="holder">The term that holds the lease, or null. The read fences off the terms before it.</param>
    /// <param name="read">Extracts the result.</param>
    public T Read<T>(Term? holder, Func<LedgerDocument, T> read)
    {
        lock (_gate)
        {
            if (holder is not null && !IsStale(holder))
                _fence = holder;
            return read(_document);
        }
    }

    public void Write(Term term, Action<LedgerDocument> change)
    {
        lock (_gate)
        {
            _fence = IsStale(term) ? throw new StaleTermException(term) : term;
            change(_document);
        }
    }

    /// <summary>Two holders can have the same fencing token after a wipe, so the holder must match too.</summary>
    private bool IsStale(Term term) => _fence is { } fence &&
        (term.Token < fence.Token || (term.Token == fence.Token && term.Candidate != fence.Candidate));
}
