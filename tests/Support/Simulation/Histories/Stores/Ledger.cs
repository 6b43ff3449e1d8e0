namespace AspireElection.Tests.Histories;

/// <summary>The simulated server's ledger. Writes are fenced by fencing token and lease holder.</summary>
internal sealed class Ledger(History history)
{
    private readonly Dictionary<string, string> _values = [];

    public long Token { get; private set; }

    public string Holder { get; private set; } = string.Empty;

    public IReadOnlyDictionary<string, string> Read(string prefix) =>
        _values.Where(v => v.Key.StartsWith(prefix, StringComparison.Ordinal)).ToDictionary();

    public bool Write(Term term, string key, string value)
    {
        if (!TryAdvanceFence(term.Token, term.Candidate.ToString()))
            throw new StaleTermException(term);
        _values[key] = value;
        history.OnLedgerWrite(term, key, value);
        return true;
    }

    /// <summary>
    /// Records the given term as the newest one that may write to the ledger. Returns false if the term is stale.
    /// </summary>
    public bool TryAdvanceFence(long token, string holder)
    {
        if (token < Token || (token == Token && holder != Holder))
            return false;
        (Token, Holder) = (token, holder);
        return true;
    }
}
