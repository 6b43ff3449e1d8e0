namespace AspireElection.Stores.InProcess;

/// <summary>The in-memory ledger of one election, fenced by the newest term that has written.</summary>
internal sealed class TermLedger
{
    private readonly Lock _gate = new();
    private readonly LedgerDocument _document = new([], []);
    private Term? _fence;

    public T Read<T>(Func<LedgerDocument, T> read)
    {
        lock (_gate)
            return read(_document);
    }

    public void Write(Term term, Action<LedgerDocument> change)
    {
        lock (_gate)
        {
            // Two holders can have the same fencing token after the store was wiped, so the holder must match too.
            if (_fence is { } fence &&
                (term.Token < fence.Token || (term.Token == fence.Token && term.Candidate != fence.Candidate)))
                throw new StaleTermException(term);
            _fence = term;
            change(_document);
        }
    }
}
