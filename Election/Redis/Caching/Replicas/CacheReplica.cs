using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Caching;

/// <summary>
/// One cache on one replica: runs its job if the replica leads, follows the shared value in the background, and gets a
/// value for the readers that find none.
/// </summary>
internal sealed class CacheReplica<T> : IHostedService, IDisposable
{
#pragma warning disable CA2213 // The token source has no timer, and late readers still use its token.
    private readonly CancellationTokenSource _stopping;
#pragma warning restore CA2213
    private readonly SharedCall<WarmCacheEntry<T>> _fill = new();
    private readonly CacheContext<T> _cache;
    private readonly CacheTransfer<T> _transfer;
    private readonly CacheCheck<T> _check;
    private readonly LocalLoader<T> _local;
    private bool _isFollowing;

    public CacheReplica(CacheDefinition<T> definition, ISharedValue shared, IServiceProvider services)
    {
        definition.Validate();
        var hostStopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(hostStopping);
        _cache = new(definition, services.GetElection(definition.Election), _stopping.Token);
        _transfer = new(_cache, shared);
        _check = new(_cache, _transfer);
        _local = new(_cache, services.GetRequiredService<IServiceScopeFactory>());
    }

    public WarmCacheEntry<T>? Usable => _cache.Copy.Usable;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        StartFollowing();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _stopping.Cancel();

    /// <summary>Executes one run of the cache's job.</summary>
    public async Task WarmAsync(JobContext run, CancellationToken cancellationToken)
    {
        // Each retry during an outage of Redis would otherwise query the database in vain.
        await _transfer.ProbeAsync(cancellationToken);
        var value = await _cache.Definition.LoadAsync(run.Services, cancellationToken);
        await _transfer.PublishAsync(run.Term, value, cancellationToken);
    }

    /// <summary>Gets a value once for all concurrent readers, outside the context of the first one's request.</summary>
    public Task<WarmCacheEntry<T>> FillAsync()
    {
        StartFollowing();
        return DetachedTask.Start(() => _fill.JoinAsync(FillOnceAsync));
    }

    private async Task<WarmCacheEntry<T>> FillOnceAsync()
    {
        await _cache.Node.Context.Threads.YieldAsync();
        var wait = new LeaderWait<T>(_cache, _check);
        if (!wait.Arrival.IsCompleted && !BuildTool.IsRunning)
            await (_local.RecentFailure ?? WaitForLeaderAsync(wait));

        if (!wait.Arrival.IsCompleted)
        {
            // The shared value may still arrive first.
            var load = _local.LoadAsync(wait.Obstacle ?? "a build tool runs the application");
            await Task.WhenAny(wait.Arrival, load).Unwrap();
        }

        return await wait.Arrival;
    }

    private async Task WaitForLeaderAsync(LeaderWait<T> wait)
    {
        // If Redis has the value, the node need not campaign ahead of its host.
        var fetch = _transfer.FetchAsync();
        var hasResponded = await fetch.CompletesWithinAsync(LeaderWait<T>.Patience, _cache.Clock, _cache.Stopping);
        if (wait.Arrival.IsCompleted)
            return;

        _cache.Stopping.ThrowIfCancellationRequested();
        var found = new CheckResult(hasResponded ? await fetch : SharedValueState.Unavailable);
        using var ended = new CancellationTokenSource();
        using var whenEnded = new Undo(ended.Cancel);
        await _cache.Job.CampaignDuringAsync(migrated => wait.RunAsync(migrated, found), ended.Token);
    }

    private void StartFollowing()
    {
        if (!Interlocked.Exchange(ref _isFollowing, true) && !BuildTool.IsRunning)
            _ = DetachedTask.Start(FollowAsync);
    }

    private async Task FollowAsync()
    {
        await _cache.Node.Context.Threads.YieldAsync();
        var startupEndsAt = _cache.Clock.After(_cache.Definition.Options.ReadTimeout);
        while (!_cache.Stopping.IsCancellationRequested)
        {
            var found = await _check.RunAsync();
            if (NeedsLocalReload(found))
                _ = ReloadAsync(found.Obstacle ?? "there is still no shared value");

            // A replica that starts during a load should have the value before its first reader comes.
            var isStarting = Usable is null && _cache.Clock.GetTimestamp() < startupEndsAt;
            var interval = isStarting ? TimeSpan.FromSeconds(1) : _cache.Definition.CheckInterval;
            await _cache.Clock.PauseAsync(interval, _cache.Stopping);
        }
    }

    private bool NeedsLocalReload(CheckResult found)
    {
        var isSelfLoaded = _cache.Copy.Latest is { Version: null };
        var isOutdated = found.Value == SharedValueState.Unreadable && Usable is not null && _cache.Job.IsMigrated;
        return (isSelfLoaded || isOutdated) && _local.IsDue;
    }

    /// <summary>The loader logs a failure, after which the previous copy stays.</summary>
    private async Task ReloadAsync(string reason) => await _local.LoadAsync(reason)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
