using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Refuses Sentinel with a version of the client whose connection to the Sentinels cannot be read.</summary>
internal static class SentinelSupport
{
    /// <param name="options">A client's options, or null if its connection string is invalid.</param>
    /// <exception cref="StoreUnavailableException">The client would not follow a failover in time.</exception>
    public static void Require(ConfigurationOptions? options)
    {
        if (ClientInternals.CanReadSentinels || string.IsNullOrEmpty(options?.ServiceName))
            return;

        throw new StoreUnavailableException(
            "redis: the connection to the Sentinels is inaccessible in this StackExchange.Redis version, so " +
            "elections and caches would use the old primary after a failover; update AspireElection.Redis, or " +
            "return to the earlier version of StackExchange.Redis")
        {
            IsUnsuitable = true,
        };
    }
}
