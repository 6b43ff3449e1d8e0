namespace AspireElection.Caching;

internal enum SharedValueState
{
    /// <summary>The replica's copy is the shared value.</summary>
    Current,

    /// <summary>There is no value, or it is too old, or older than the replica's copy.</summary>
    Missing,

    /// <summary>The value is lossy, or its description does not cover this build.</summary>
    Unusable,
    Unavailable,
}

/// <summary>What one read of the shared value has found.</summary>
/// <param name="State">Whether the replica could adopt the value.</param>
/// <param name="Reason">Why it could not, as a clause that follows "because".</param>
/// <param name="Version">The version of a current or unusable value.</param>
internal sealed record FetchResult(SharedValueState State, string? Reason = null, CacheVersion? Version = null)
{
    /// <summary>Whether a request to Redis has failed, for another reason than a transfer that timed out.</summary>
    public bool IsOutage { get; init; }

    public static FetchResult Missing { get; } = new(SharedValueState.Missing, "there is no shared value");

    public static FetchResult NoResponse { get; } = new(SharedValueState.Unavailable, "Redis is unavailable");
}
