using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Caching;

/// <summary>The cache's job: loads the value on the leader, writes it, and notifies the replicas.</summary>
internal sealed class CacheWriter<T>(
    CacheContext<T> cache, ScopedLoad<T> loader, MissedRun<T> missed, CacheMetrics metrics)
{
    private long _writes;
    private long _loggedTerm;
    private string? _loggedDifference;

    public async Task RunAsync(JobContext run, CancellationToken cancellationToken)
    {
        await CheckRedisAsync(cancellationToken);
        cache.Copy.LearnRequest(cache.Job.KnownRequest);
        var request = cache.Copy.Known.Request;
        var startedAt = cache.Clock.GetTimestamp();
        var encoded = await metrics.CountAsync("leader", loader.LoadEncodedAsync(cancellationToken));
        var loadedAt = cache.Clock.GetTimestamp();
        LogDifference(encoded);
        var version = new CacheVersion(run.Term.Token, Interlocked.Increment(ref _writes))
        {
            Request = request,
            Size = encoded.Json.Length,
            Lifetime = cache.Definition.MaxAge,
            IsLossy = encoded.Difference is not null,
            OnlyRepeatsInstance = encoded.OnlyRepeatsInstance,
            Difference = encoded.Difference,
            Notes = encoded.Notes,
        };

        // A loader that swallows a cancellation may have returned only a part of the data.
        run.State.ThrowIfCanceled();
        await WriteAsync(run.Term, new(version, version.Lifetime, encoded.Json), cancellationToken);
        cache.Copy.Offer(new(encoded.Served)
        {
            IsShared = true,
            Version = version,
            LoadedAt = loadedAt,
            ExpiresAt = loadedAt + cache.Definition.MaxAge.ToTicksOf(cache.Clock),
        });
        cache.Shared.Publish((version with { Notes = JsonNotes.None }).ToString());
        LogFirstLoad(run.Term.Token, encoded.Json.Length, cache.Clock.GetElapsedTime(startedAt, loadedAt));
    }

    /// <summary>Each retry during an outage of Redis would otherwise query the database in vain.</summary>
    private async Task CheckRedisAsync(CancellationToken cancellationToken)
    {
        try
        {
            await cache.Shared.ReadAsync(withJson: false, cancellationToken);
            missed.Clear();
        }
        catch (StoreUnavailableException)
        {
            missed.Record();
            throw;
        }
    }

    private void LogFirstLoad(long term, int bytes, TimeSpan duration)
    {
        if (Interlocked.Exchange(ref _loggedTerm, term) != term)
            CacheLog.FirstLoad(cache.Logger, cache.Election, cache.Name, term, bytes, duration.TotalMilliseconds);
    }

    private void LogDifference(EncodedValue<T> encoded)
    {
        var previous = _loggedDifference;
        _loggedDifference = encoded.Difference;
        if (encoded.Difference is not { } difference || difference == previous)
            return;

        var problem = encoded.OnlyRepeatsInstance ? "repeats an instance" : "loses data in JSON";
        var result = encoded.OnlyRepeatsInstance ? "a separate copy for each reference" : "no new value";
        CacheLog.ChangesInJson(cache.Logger, cache.Election, cache.Name, problem, result, difference);
    }

    private async Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken)
    {
        try
        {
            await cache.Shared.WriteAsync(term, value, cancellationToken);
        }
        catch (StoreUnavailableException error) when (error.InnerException is TimeoutException)
        {
            throw TransferTimeout.Explain(error, value.Version.Size);
        }
    }
}
