namespace AspireElection.Caching;

/// <summary>The place in which the leader stores a cache's value for all replicas.</summary>
internal interface ISharedValue
{
    /// <summary>Whether the client has no connection, so that a request would wait for its timeout.</summary>
    bool IsDisconnected => false;

    /// <inheritdoc cref="Stores.StartCheck"/>
    Task CheckAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns null if there is no value.</summary>
    /// <exception cref="StoreUnavailableException">The server is unavailable, or has refused the read.</exception>
    Task<StoredValue?> ReadAsync(bool withJson, CancellationToken cancellationToken);

    /// <exception cref="StaleTermException">A newer term has written.</exception>
    /// <exception cref="StoreUnavailableException">The outcome of the write is unknown.</exception>
    Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken);

    /// <summary>Sends a message to all replicas, without waiting or throwing. It can be lost.</summary>
    void Publish(string message);

    /// <summary>Receives the messages of all replicas until the token is canceled.</summary>
    /// <param name="onMessage">Receives each message.</param>
    /// <param name="onReconnected">Called when messages may have been lost, and are received again.</param>
    /// <param name="stopping">Ends the subscription.</param>
    /// <returns>False if the subscription has failed, and should be tried again later.</returns>
    Task<bool> TrySubscribeAsync(Action<string> onMessage, Action onReconnected, CancellationToken stopping);
}

/// <param name="Version">Identifies the write.</param>
/// <param name="TimeToLive">The time until the value expires, or null if it does not.</param>
/// <param name="Json">The value in UTF-8, if it was requested.</param>
internal sealed record StoredValue(CacheVersion Version, TimeSpan? TimeToLive, ReadOnlyMemory<byte> Json);
