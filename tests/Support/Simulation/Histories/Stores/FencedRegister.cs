namespace AspireElection.Tests.Histories;

/// <summary>
/// A fenced application resource outside the store. It rejects writes from a term older than the newest it has seen.
/// </summary>
internal sealed class FencedRegister(History history) : Server(history, 1)
{
    private long _token;
    private CandidateId _holder;

    /// <summary>Raised for each write that the fenced register accepts, so that the checkers can verify it.</summary>
    public event Action<Term, string>? Accepted;

    public bool Write(Term term, string operation)
    {
        if (History.Mutant != WorldMutant.RegisterComparesNoToken &&
            (term.Token < _token || (term.Token == _token && term.Candidate != _holder)))
        {
            throw new StaleTermException(term);
        }

        (_token, _holder) = (term.Token, term.Candidate);
        Accepted?.Invoke(term, operation);
        return true;
    }

    public override void Wipe()
    {
    }

    public override void OnDisconnected(Connection connection)
    {
    }

    public override IElectionStore CreateClient(Connection connection) =>
        throw new NotSupportedException("The register is not an election store.");

    protected override void OnStopped(bool losesData)
    {
    }
}
