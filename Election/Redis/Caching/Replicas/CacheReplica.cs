using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Caching;

/// <summary>One cache on one replica. It connects the parts that write, follow, read and refresh the value.</summary>
internal sealed class CacheReplica<T> : IHostedService, IReplicaCache, IDisposable
{
#pragma warning disable CA2213 // The token source has no timer, and late readers still use its token.
    private readonly CancellationTokenSource _stopping;
#pragma warning restore CA2213
    private readonly SharedCall<WarmCacheEntry<T>> _fill = new();
    private readonly CacheContext<T> _cache;
    private readonly CacheMetrics _metrics;
    private readonly CacheWriter<T> _writer;
    private readonly CacheFetcher<T> _fetcher;
    private readonly CacheCheck<T> _check;
    private readonly LocalLoader<T> _local;
    private readonly CacheFollower<T> _follower;
    private readonly CacheRefresher<T> _refresher;
    private bool _isFollowing;

    public CacheReplica(CacheDefinition<T> definition, ISharedValue shared, IServiceProvider services)
    {
        definition.Validate();
        var hostStopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(hostStopping);
        _cache = new(definition, services.GetElection(definition.Election), shared, _stopping.Token);
        var copy = _cache.Copy;
        _metrics = new(_cache.Node.Telemetry, definition.Name, () => copy.Age, () => copy.Latest?.Version.Size);
        var loader = new ScopedLoad<T>(_cache, services.GetRequiredService<IServiceScopeFactory>());
        var missed = new MissedRun<T>(_cache);
        _writer = new(_cache, loader, missed, _metrics);
        _fetcher = new(_cache);
        _check = new(_cache, _fetcher);
        _local = new(_cache, _fetcher, _metrics, loader);
        _follower = new(_cache, _fetcher, _check, _local, missed);
        _refresher = new(_cache, _fetcher, _local);
    }

    public WarmCacheEntry<T>? Usable => _cache.Copy.Usable;

    public string? Problem => _isFollowing ? _follower.Problem : null;

    public Task CheckAsync(CancellationToken cancellationToken) => _cache.Shared.CheckAsync(cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        StartFollowing();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        _metrics.Dispose();
        _stopping.Cancel();
    }

    /// <summary>Executes one run of the cache's job.</summary>
    public Task WarmAsync(JobContext run, CancellationToken cancellationToken) =>
        _writer.RunAsync(run, cancellationToken);

    /// <summary>Gets a value once for all concurrent readers, outside the context of the first one's request.</summary>
    public Task<WarmCacheEntry<T>> FillAsync()
    {
        StartFollowing();
        var obstacle = FindObstacleOfCaller();
        return DetachedTask.Start(() => obstacle is null ? _fill.JoinAsync(ReadAsync) : ReadAsync());

        Task<WarmCacheEntry<T>> ReadAsync() => new ColdRead<T>(_cache, _fetcher, _check, _local).RunAsync(obstacle);
    }

    public Task<WarmCacheEntry<T>> RefreshAsync()
    {
        if (BuildTool.IsRunning)
            return FillAsync();

        StartFollowing();
        var obstacle = FindObstacleOfCaller();
        return DetachedTask.Start(() => _refresher.RunAsync(obstacle));
    }

    public Task OnMigratedAsync() => DetachedTask.Start(RequestRunIfSharedAsync)
        .CompletesWithinAsync(RunPatience<T>.ResponseTime, _cache.Clock, _cache.Stopping);

    /// <summary>Retries until a value from before the migration would have expired.</summary>
    private async Task RequestRunIfSharedAsync()
    {
        var expiresAt = _cache.Clock.After(_cache.Definition.MaxAge);
        while (_cache.Clock.GetTimestamp() < expiresAt && !_cache.Stopping.IsCancellationRequested)
        {
            try
            {
                // A load in progress may write the first value, with the rows from before the migration.
                var job = await _cache.Job.ObserveAsync(_cache.Stopping);
                var stored = await _cache.Shared.ReadAsync(withJson: false, _cache.Stopping);
                var isShared = stored is not null || job.Job.IsRunning;
                if (isShared && job.Outlook != RunOutlook.Suspended)
                    await _cache.RequestRunAsync();

                return;
            }
            catch (Exception)
            {
                // The cache's checks and the election report the outage.
                await _cache.Clock.PauseAsync(RunPatience<T>.ResponseTime, _cache.Stopping);
            }
        }
    }

    private string? FindObstacleOfCaller()
    {
        if (!_cache.Definition.HasLoader)
            return null;

        if (BuildTool.IsRunning)
            return "a build tool runs the application";

        return _cache.Job.IsHeldBackByCaller ? "its run is queued behind the job that needs it" : null;
    }

    private void StartFollowing()
    {
        if (!BuildTool.IsRunning && !Interlocked.Exchange(ref _isFollowing, true))
            _ = DetachedTask.Start(_follower.RunAsync);
    }
}
