namespace AspireElection.Caching;

/// <summary>A value of a <see cref="WarmCache{T}"/>, and its origin.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class WarmCacheEntry<T>
{
    internal WarmCacheEntry(T value) => Value = value;

    /// <summary>Gets the value, which is never null.</summary>
    public T Value { get; }

    /// <summary>Gets the fencing token of the leader that loaded the value, or 0 for a replica's own load.</summary>
    public long Term => IsShared ? Version.Term : 0;

    /// <summary>False if this replica loaded the value for itself.</summary>
    internal bool IsShared { get; init; }

    /// <summary>
    /// Whether this replica loaded the value because Redis was unavailable for a refresh. It has then passed through
    /// JSON, so that readers get what the leader would serve.
    /// </summary>
    internal bool ReplacesShared { get; init; }

    /// <summary>The shared value's version or, for a replica's own load, what it knew when the load began.</summary>
    internal CacheVersion Version { get; init; } = CacheVersion.None;

    /// <summary>The timestamp at which the load ended.</summary>
    internal long LoadedAt { get; init; }

    /// <summary>The timestamp at which the value reaches its maximum age.</summary>
    internal long ExpiresAt { get; init; }
}
