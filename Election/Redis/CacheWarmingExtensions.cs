using System.Diagnostics.CodeAnalysis;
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
    /// <summary>Native AOT would remove the metadata with which the leader compares the value's fields.</summary>
    private const DynamicallyAccessedMemberTypes Compared = DynamicallyAccessedMemberTypes.AllFields;

    /// <summary>A reader does not know the period of the job, from which its checks and health follow.</summary>
    private static readonly TimeSpan ReaderPeriod = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Adds a job that loads a value on the leader and writes it to Redis with a fencing token. Every replica reads it
    /// from memory, through <see cref="WarmCache{T}"/>. The election can use any store.
    /// </summary>
    /// <remarks>
    /// The cache uses <see cref="CacheWarmingOptions{T}.ConnectionName"/>, else the host's Redis client, else that of
    /// the election. Without any, an in-process or test election keeps the value in memory, and any other host fails to
    /// start with an <see cref="InvalidOperationException"/>. Invalid options fail it with an
    /// <see cref="OptionsValidationException"/>.
    /// </remarks>
    /// <typeparam name="T">The type of the value, which is stored as at most 32 MiB of JSON.</typeparam>
    /// <param name="election">The election builder.</param>
    /// <param name="name">
    /// The name of the job, and the service key of the cache: 1 to 128 characters from <c>A-Z a-z 0-9 . _ -</c>.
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
    public static ElectionBuilder AddCacheWarming<[DynamicallyAccessedMembers(Compared)] T>(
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
        var options = new CacheWarmingOptions<T>();
        configure?.Invoke(options);
        var cache = new CacheDefinition<T>(election.Election, name, period, load, options);
        AddReplica(election, name, cache);
        var job = new DelegateJob(name, schedule, cache.Retry ?? JobRetry.Default, WarmAsync) { IsRoutine = true };
        election.Services.AddKeyedSingleton<ILeaderJob>(election.Election, job);
        return election;

        async Task<JobOutcome> WarmAsync(JobContext run, CancellationToken cancellationToken)
        {
            await GetReplica<T>(run.Services, name).WarmAsync(run, cancellationToken);
            return JobOutcome.Done;
        }
    }

    /// <summary>
    /// Adds a <see cref="WarmCache{T}"/> for a value that another project loads with <c>AddCacheWarming</c>. Use that
    /// project's election and store, and set its option <c>Observer</c>.
    /// </summary>
    /// <remarks>
    /// There is no loader, so a read without a usable value waits for <see cref="CacheWarmingOptions{T}.ReadTimeout"/>,
    /// and then throws a <see cref="TimeoutException"/> with the reason. If the loaded value refers to one instance in
    /// several places, this project gets a separate copy in each.
    /// </remarks>
    /// <typeparam name="T">The type of the value. It may have fewer properties than the writer's.</typeparam>
    /// <param name="election">The election builder.</param>
    /// <param name="name">The name of the cache in the other project, and its service key.</param>
    /// <param name="configure">
    /// Sets the options. It is called immediately. <c>MaxAge</c> defaults to the writer's, and must be at least two
    /// minutes. <c>Retry</c> has no effect.
    /// </param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    /// <exception cref="ArgumentException">
    /// The name is invalid, or the host already has a cache of this name and type.
    /// </exception>
    public static ElectionBuilder AddWarmCache<T>(
        this ElectionBuilder election, string name, Action<CacheWarmingOptions<T>>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(election);
        ArgumentNullException.ThrowIfNull(name);
        if (!ElectionOptionsValidator.IsName(name))
            throw new ArgumentException("A cache's name has 1 to 128 characters from A-Z a-z 0-9 . _ -", nameof(name));

        var options = new CacheWarmingOptions<T>();
        configure?.Invoke(options);
        AddReplica(election, name, new CacheDefinition<T>(election.Election, name, ReaderPeriod, Load: null, options));
        return election;
    }

    private static void AddReplica<T>(ElectionBuilder election, string name, CacheDefinition<T> cache)
    {
        var services = election.Services;
        if (services.Any(service => service.ServiceType == typeof(CacheReplica<T>) && name.Equals(service.ServiceKey)))
            throw new ArgumentException($"This host already has a cache '{name}'. Choose another name.", nameof(name));

        var options = cache.Options;
        var findValue = SharedValueChoice.Register(election, name, options.ConnectionName, options.KeyPrefix);
        services.AddSingleton(cache);
        services.AddKeyedSingleton(name, (provider, _) => new CacheReplica<T>(cache, findValue(provider), provider));
        services.AddSingleton<IHostedService>(Get);
        services.AddKeyedSingleton<IReplicaCache>(election.Election, (provider, _) => Get(provider));
        services.AddKeyedSingleton(name, (provider, _) => new WarmCache<T>(Get(provider)));
        services.TryAddSingleton(GetOnlyCache<T>);

        CacheReplica<T> Get(IServiceProvider provider) => GetReplica<T>(provider, name);
    }

    private static CacheReplica<T> GetReplica<T>(IServiceProvider services, string name) =>
        services.GetRequiredKeyedService<CacheReplica<T>>(name);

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
