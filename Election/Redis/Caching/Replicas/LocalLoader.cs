using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Caching;

/// <summary>Loads the value for this replica alone, one load at a time. It writes nothing to Redis.</summary>
internal sealed class LocalLoader<T>(CacheContext<T> cache, IServiceScopeFactory scopes)
{
    private static readonly TimeSpan DelayAfterFailure = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task? _load;
    private long _endedAt;
    private long _nextStartLogAt = long.MinValue;
    private long _nextFailureLogAt = long.MinValue;

    /// <summary>Whether no load is running, and none has ended within the last period.</summary>
    public bool IsDue => _load is null || (_load.IsCompleted && SinceLastLoad >= cache.Definition.Period);

    /// <summary>The load that has just failed, whose exception readers receive instead of another load.</summary>
    public Task? RecentFailure =>
        _load is { IsCompleted: true, IsCompletedSuccessfully: false } failed && SinceLastLoad < DelayAfterFailure
            ? failed
            : null;

    private TimeSpan SinceLastLoad => cache.Clock.GetElapsedTime(Volatile.Read(ref _endedAt));

    /// <summary>Starts a load, or joins the one that is running.</summary>
    public Task LoadAsync(string reason)
    {
        lock (_gate)
        {
            // The loader gets a dedicated thread, because it may block.
            if (_load is null or { IsCompleted: true })
                _load = cache.Node.Context.Threads.StartLongRunning(() => RunLoggedAsync(reason));

            return _load;
        }
    }

    private async Task RunLoggedAsync(string reason)
    {
        cache.Stopping.ThrowIfCancellationRequested();
        if (IsLogDue(ref _nextStartLogAt))
            CacheLog.LoadsLocally(cache.Logger, cache.Election, cache.Name, reason);

        try
        {
            var before = cache.Copy.Latest;
            var value = await LoadWithinLimitAsync();
            cache.Copy.SetUnlessOvertaken(new(value, null, cache.Clock.After(cache.Definition.MaxAge)), before);
        }
        catch (Exception error) when (!cache.Stopping.IsCancellationRequested)
        {
            if (IsLogDue(ref _nextFailureLogAt))
                CacheLog.LocalLoadFailed(cache.Logger, cache.Election, cache.Name, error);

            throw;
        }
        finally
        {
            Volatile.Write(ref _endedAt, cache.Clock.GetTimestamp());
        }
    }

    private async Task<T> LoadWithinLimitAsync()
    {
        // No operator can cancel this load, so it always has a limit.
        var limit = cache.Definition.Options.Retry?.TimeLimit ?? cache.Definition.MaxAge;
        using var timeout = new CancellationTokenSource(limit.ForTimer(), cache.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cache.Stopping, timeout.Token);
        try
        {
            var value = await LoadInScopeAsync(end.Token).AbandonOn(end.Token);
            end.Token.ThrowIfCancellationRequested();
            return value;
        }
        catch (OperationCanceledException canceled) when (timeout.IsCancellationRequested)
        {
            throw new TimeoutException($"The load of the cache '{cache.Name}' took longer than {limit}.", canceled);
        }
    }

    private async Task<T> LoadInScopeAsync(CancellationToken cancellationToken)
    {
        await using var scope = scopes.CreateAsyncScope();
        return await cache.Definition.LoadAsync(scope.ServiceProvider, cancellationToken);
    }

    private bool IsLogDue(ref long dueAt)
    {
        if (cache.Clock.GetTimestamp() < dueAt)
            return false;

        dueAt = cache.Clock.After(LogInterval);
        return true;
    }
}
