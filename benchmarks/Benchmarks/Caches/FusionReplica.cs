using Microsoft.Extensions.Caching.StackExchangeRedis;
using StackExchange.Redis;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane.StackExchangeRedis;
using ZiggyCreatures.Caching.Fusion.Locking.Distributed.Redis;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace AspireElection.Benchmarks.Caches;

/// <summary>A FusionCache that uses Redis as its second level, backplane and distributed locker.</summary>
internal sealed class FusionReplica(CacheSetup setup, bool isTuned) : ICacheReplica
{
    // The delegate is created once, so that the benchmark adds no allocation to a read.
    private readonly Func<FusionCacheFactoryExecutionContext<PriceList>, CancellationToken, Task<PriceList>> _load =
        (_, token) => setup.Source.LoadAsync(token);

    private readonly FusionCache _cache = new(new FusionCacheOptions
    {
        BackplaneChannelPrefix = setup.Name,
        WaitForInitialBackplaneSubscribe = true,
        DisableTagging = isTuned,
        DefaultEntryOptions = new FusionCacheEntryOptions
        {
            Duration = isTuned ? setup.MaxAge : setup.Period,
            EagerRefreshThreshold = isTuned ? 1f / CacheSetup.MaxAgeInPeriods : 0.9f,
            IsFailSafeEnabled = true,
            FailSafeMaxDuration = setup.MaxAge,
            FactorySoftTimeout = TimeSpan.FromMilliseconds(100),
        },
    });

    private ConnectionMultiplexer? _redis;

    public bool IsLeader => false;

    public async Task StartAsync(CancellationToken token)
    {
        _redis = await ConnectionMultiplexer.ConnectAsync(setup.Redis);
        var connection = Task.FromResult<IConnectionMultiplexer>(_redis);
        var secondLevel = new RedisCacheOptions { ConnectionMultiplexerFactory = () => connection };
        var backplane = new RedisBackplaneOptions { ConnectionMultiplexerFactory = () => connection };
        var locker = new RedisDistributedLockerOptions { ConnectionMultiplexerFactory = () => connection };
        _cache.SetupDistributedCache(new RedisCache(secondLevel), new FusionCacheSystemTextJsonSerializer());
        _cache.SetupBackplane(new RedisBackplane(backplane));
        _cache.SetupDistributedLocker(new RedisDistributedLocker(locker));
    }

    public ValueTask<PriceList> GetAsync() => _cache.GetOrSetAsync<PriceList>(setup.Name, _load);

    public async Task RefreshAsync()
    {
        if (isTuned)
        {
            var value = await setup.Source.LoadAsync(CancellationToken.None);
            await _cache.SetAsync(setup.Name, value);
            return;
        }

        await _cache.ExpireAsync(setup.Name);
        await GetAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _cache.Dispose();
        if (_redis is not null)
            await _redis.DisposeAsync();
    }
}
