namespace AspireElection.Stores.Postgres;

/// <summary>A candidate that is waiting to be granted a lease.</summary>
internal sealed class WaitingCandidate(Candidacy candidacy)
    : TaskCompletionSource<Grant>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public Candidacy Candidacy => candidacy;
}
