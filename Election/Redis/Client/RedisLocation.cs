using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>The server and prefix under which keys are stored.</summary>
/// <param name="Connect">Returns a client that the caller does not own. It may block and throw.</param>
/// <param name="KeyPrefix">See <see cref="RedisStore.KeyPrefix"/>.</param>
internal sealed record RedisLocation(Func<IConnectionMultiplexer> Connect, string KeyPrefix);

/// <summary>A store whose connection and prefix a cache can share.</summary>
internal interface IRedisLocation
{
    RedisLocation Location { get; }
}
