namespace AspireElection.Caching;

/// <summary>The place in which the leader stores a cache's value for all replicas.</summary>
internal interface ISharedValue
{
    /// <summary>Returns null if there is no value.</summary>
    /// <exception cref="StoreUnavailableException">The server is unavailable, or has refused the read.</exception>
    Task<StoredValue?> ReadAsync(bool withJson, CancellationToken cancellationToken);

    /// <exception cref="StaleTermException">A newer term has written.</exception>
    /// <exception cref="StoreUnavailableException">The outcome of the write is unknown.</exception>
    Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken);

    /// <summary>Sends a message to all replicas, without waiting or throwing. It can be lost.</summary>
    void Publish(string message);

    /// <summary>Receives the messages of all replicas until the token is canceled.</summary>
    /// <returns>False if the subscription has failed, and should be tried again later.</returns>
    Task<bool> TrySubscribeAsync(Action<string> onMessage, CancellationToken stopping);
}

/// <param name="Version">Identifies the write.</param>
/// <param name="TimeToLive">The time until the value expires, or null if it does not.</param>
/// <param name="Json">The value in UTF-8, if it was requested.</param>
internal sealed record StoredValue(CacheVersion Version, TimeSpan? TimeToLive, ReadOnlyMemory<byte> Json);
