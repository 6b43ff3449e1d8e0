namespace AspireElection.Caching;

/// <summary>The place in which the leader stores a cache's value for all replicas.</summary>
internal interface ISharedValue
{
    /// <exception cref="StoreUnavailableException">The server is unavailable, or has refused the read.</exception>
    Task ProbeAsync(CancellationToken cancellationToken);

    /// <summary>Returns null if there is no value. It has no JSON if its version is the known one.</summary>
    /// <exception cref="StoreUnavailableException">The server is unavailable, or has refused the read.</exception>
    Task<StoredValue?> ReadAsync(string? knownVersion, CancellationToken cancellationToken);

    /// <exception cref="StaleTermException">A newer term has written.</exception>
    /// <exception cref="StoreUnavailableException">The outcome of the write is unknown.</exception>
    Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken);
}

/// <param name="Version">See <see cref="CacheVersion"/>.</param>
/// <param name="TimeToLive">The time until the value expires, or null if it does not.</param>
/// <param name="Json">The value in UTF-8.</param>
internal sealed record StoredValue(string Version, TimeSpan? TimeToLive, ReadOnlyMemory<byte> Json);
