namespace AspireElection.Caching;

/// <summary>A value of a <see cref="WarmCache{T}"/>, and its origin.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class WarmCacheEntry<T>
{
    internal WarmCacheEntry(T value, string? version, long expiresAt)
    {
        Value = value;
        Version = version;
        ExpiresAt = expiresAt;
        Term = version is null ? 0 : CacheVersion.TermOf(version);
    }

    /// <summary>Gets the value, which is never null.</summary>
    public T Value { get; }

    /// <summary>Gets the fencing token of the leader that loaded the value, or 0 for a replica's own load.</summary>
    public long Term { get; }

    /// <summary>The version of the shared value, or null if this replica loaded the value for itself.</summary>
    internal string? Version { get; }

    /// <summary>The timestamp at which the value reaches its maximum age.</summary>
    internal long ExpiresAt { get; }
}
