using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StackExchange.Redis;

namespace AspireElection.Hosting;

/// <summary>Extension methods for using Redis as the store of an election.</summary>
public static class RedisElectionExtensions
{
    /// <summary>Uses Redis as the store of the election.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="connection">
    /// An existing client, which the store does not dispose. Defaults to the host's
    /// <see cref="IConnectionMultiplexer"/>, whose resolution is retried while the server is unavailable.
    /// </param>
    /// <param name="confirmByReplicas">
    /// The number of replicas that must confirm each term and renewal. Count every replica that could be promoted. The
    /// default, 0, disables confirmation. See <see cref="RedisStore(IConnectionMultiplexer, TimeProvider, int)"/>.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="confirmByReplicas"/> is negative.</exception>
    [OverloadResolutionPriority(1)]
    public static ElectionBuilder UseRedis(
        this ElectionBuilder election, IConnectionMultiplexer? connection = null, int confirmByReplicas = 0)
    {
        ArgumentNullException.ThrowIfNull(election);
        // Validate the argument now, so that the exception points to the caller instead of the later creation of the
        // store.
        ArgumentOutOfRangeException.ThrowIfNegative(confirmByReplicas);
        return connection is null
            ? election.UseRedis(null, "", confirmByReplicas)
            : election.UseStore(_ => new RedisStore(connection, BootClock.Instance, confirmByReplicas));
    }

    /// <summary>Uses Redis as the store of the election, through a keyed client or a named connection string.</summary>
    /// <param name="election">The election builder.</param>
    /// <param name="name">
    /// The service key of an <see cref="IConnectionMultiplexer"/>. If there is no such service, it is the name of a
    /// connection string (<c>ConnectionStrings:name</c>), for which a client is created and then disposed with the
    /// host. Null selects the host's unkeyed client.
    /// </param>
    /// <param name="keyPrefix">The prefix of all keys and channels. See <see cref="RedisStore.KeyPrefix"/>.</param>
    /// <param name="confirmByReplicas">
    /// The number of replicas that must confirm each term and renewal. Count every replica that could be promoted. The
    /// default, 0, disables confirmation.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="confirmByReplicas"/> is negative.</exception>
    /// <exception cref="ArgumentException"><paramref name="keyPrefix"/> is invalid.</exception>
    public static ElectionBuilder UseRedis(
        this ElectionBuilder election, string? name, string keyPrefix = "", int confirmByReplicas = 0)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(keyPrefix);
        KeyPrefixes.Validate(keyPrefix);
        ArgumentOutOfRangeException.ThrowIfNegative(confirmByReplicas);
        var serviceKey = (typeof(RedisStore), name);
        if (name is not null)
            election.Services.TryAddKeyedSingleton(serviceKey, (services, _) =>
                NamedClient.FromConfiguration(services, name));
        return election.UseStore(services =>
        {
            var isService = services.GetRequiredService<IServiceProviderIsKeyedService>();
            Func<IConnectionMultiplexer> connect;
            if (name is null)
            {
                connect = isService.IsService(typeof(IConnectionMultiplexer))
                    ? services.GetRequiredService<IConnectionMultiplexer>
                    : throw new InvalidOperationException(
                        $"Election '{election.Election}': the host has no {nameof(IConnectionMultiplexer)}; " +
                        $"register one, or pass it or the name of a connection string to {nameof(UseRedis)}.");
            }
            else
            {
                connect = isService.IsKeyedService(typeof(IConnectionMultiplexer), name)
                    ? () => services.GetRequiredKeyedService<IConnectionMultiplexer>(name)
                    : services.GetRequiredKeyedService<NamedClient>(serviceKey).Connect;
            }

            return new LazyRedisStore(
                connect,
                client => new RedisStore(client, BootClock.Instance, confirmByReplicas) { KeyPrefix = keyPrefix },
                confirmByReplicas);
        });
    }
}
