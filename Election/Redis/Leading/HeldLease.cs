namespace AspireElection.Stores.Redis;

/// <summary>
/// A lease that was acquired through this store. Its candidate renews immediately when the connection is lost or
/// restored, because the server may have restarted without its data or been replaced.
/// </summary>
/// <param name="candidacy">The candidate that holds the lease.</param>
/// <param name="connection">The connection whose closing ends the term; null if only lease expiry ends it.</param>
internal sealed class HeldLease(Candidacy candidacy, LeaderConnection? connection) : IConnectionListener
{
    public LeaderConnection? Connection => connection;

    public bool MayRenewBlocking => candidacy.MayRenewBlocking;

    public void OnConnectionLost() => candidacy.RenewNow();

    public void OnConnectionRestored() => candidacy.RenewNow();
}
