namespace AspireElection.Stores.InProcess;

/// <summary>What the leaders of one election wrote, behind the fence of the newest term that wrote.</summary>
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
            // Equal tokens of two holders come from a store that was wiped: neither may be taken for the other.
            if (_fence is { } fence && (term.Token < fence.Token || (term.Token == fence.Token && term.Candidate != fence.Candidate)))
                throw new StaleTermException(term);
            _fence = term;
            change(_document);
        }
    }
}
