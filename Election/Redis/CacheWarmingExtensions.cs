using AspireElection.Caching;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Extension methods for keeping a value warm in Redis and in the memory of every replica.</summary>
public static class CacheWarmingExtensions
{
    /// <summary>
    /// Adds a job that loads a value on the leader and writes it to Redis with a fencing token. Every replica reads it
    /// from memory, through <see cref="WarmCache{T}"/>. The election can use any store.
    /// </summary>
    /// <remarks>
    /// The cache uses <see cref="CacheWarmingOptions{T}.ConnectionName"/>, else the host's Redis client, else that of
    /// the election. Without any, the host fails to start with an <see cref="InvalidOperationException"/>. Invalid
    /// options fail it with an <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <typeparam name="T">The type of the value, which is stored as at most 32 MiB of JSON.</typeparam>
    /// <param name="election">The election builder.</param>
    /// <param name="name">
    /// The name of the job, and the service key of the cache: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>. Change
    /// it when the format of <typeparamref name="T"/> changes.
    /// </param>
    /// <param name="period">The time between two loads, at most 365 days.</param>
    /// <param name="load">
    /// Loads the value, with the services of a new scope. It must not return null. Any replica calls it if the leader
    /// provides no value, so it must have no side effects.
    /// </param>
    /// <param name="configure">Sets the options. It is called immediately.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="period"/> is out of range.</exception>
    /// <exception cref="ArgumentException">The host already has a cache of this name and type.</exception>
    public static ElectionBuilder AddCacheWarming<T>(
        this ElectionBuilder election,
        string name,
        TimeSpan period,
        Func<IServiceProvider, CancellationToken, Task<T>> load,
        Action<CacheWarmingOptions<T>>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(load);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(period, CacheDefinition<T>.MaxPeriod);
        var schedule = JobSchedule.Every(period);
        var services = election.Services;
        if (services.Any(service => service.ServiceType == typeof(CacheReplica<T>) && name.Equals(service.ServiceKey)))
            throw new ArgumentException($"This host already has a cache '{name}'. Choose another name.", nameof(name));

        var options = new CacheWarmingOptions<T>();
        configure?.Invoke(options);
        var definition = new CacheDefinition<T>(election.Election, name, period, load, options);
        var findValue = SharedValueChoice.Register(election, name, options.ConnectionName, options.KeyPrefix);
        services.AddSingleton(definition);
        services.AddKeyedSingleton(
            name, (provider, _) => new CacheReplica<T>(definition, findValue(provider), provider));
        services.AddSingleton<IHostedService>(GetReplica);
        services.AddKeyedSingleton(name, (provider, _) => new WarmCache<T>(GetReplica(provider)));
        services.TryAddSingleton(GetOnlyCache<T>);
        return election.AddLeaderJob(
            name, schedule, (run, token) => GetReplica(run.Services).WarmAsync(run, token), options.Retry);

        CacheReplica<T> GetReplica(IServiceProvider provider) =>
            provider.GetRequiredKeyedService<CacheReplica<T>>(name);
    }

    private static WarmCache<T> GetOnlyCache<T>(IServiceProvider services)
    {
        var names = services.GetServices<CacheDefinition<T>>().Select(cache => cache.Name).ToList();
        if (names is [var only])
            return services.GetRequiredKeyedService<WarmCache<T>>(only);

        throw new InvalidOperationException(
            $"This host has several caches of {typeof(T).Name} ({string.Join(", ", names)}), so WarmCache needs a " +
            $"key. Inject it with [FromKeyedServices(\"{names[0]}\")].");
    }
}
