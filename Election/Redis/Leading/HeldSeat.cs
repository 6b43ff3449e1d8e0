namespace AspireElection.Stores.Redis;

/// <summary>
/// A seat that was granted through this store. Its candidate renews at once when the connection breaks or comes back: the server behind it may
/// have been restarted empty, or be another one.
/// </summary>
/// <param name="candidacy">Who holds it.</param>
/// <param name="connection">With which its term ends; null: with its lease alone.</param>
internal sealed class HeldSeat(Candidacy candidacy, LeaderConnection? connection) : IConnectionListener
{
    public LeaderConnection? Connection => connection;

    public void ConnectionBroke() => candidacy.RenewNow();

    public void ConnectionCameBack() => candidacy.RenewNow();
}
