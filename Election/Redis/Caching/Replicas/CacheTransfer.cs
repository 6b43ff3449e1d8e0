using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Caching;

internal enum SharedValueState
{
    /// <summary>The replica's copy is the shared value.</summary>
    Current,
    Missing,
    Unreadable,
    Unavailable,
}

/// <summary>Moves the value between Redis and the replica's memory, and logs failures and recoveries.</summary>
internal sealed class CacheTransfer<T>(CacheContext<T> cache, ISharedValue shared)
{
    private readonly CacheJson<T> _json = new(cache.Definition);
    private readonly SharedCall<SharedValueState> _fetch = new();
    private SharedValueState _state;
    private string? _unreadableVersion;
    private bool _isDegraded;
    private long _writes;

    public Task ProbeAsync(CancellationToken cancellationToken) => shared.ProbeAsync(cancellationToken);

    /// <summary>Updates the copy if the shared value has changed. Concurrent callers share one read.</summary>
    public Task<SharedValueState> FetchAsync() => _fetch.JoinAsync(async () => _state = await TryReadAsync());

    public async Task PublishAsync(Term term, T value, CancellationToken cancellationToken)
    {
        var json = _json.Serialize(value);
        // The leader serves what the followers will parse, and its job fails if they could not.
        var parsed = _json.Parse(json);
        if (_writes == 0 && _json.Serialize(parsed).Length < json.Length)
            CacheLog.LosesData(cache.Logger, cache.Election, cache.Name);

        var version = CacheVersion.Create(term, Interlocked.Increment(ref _writes));
        var expiresAt = cache.Clock.After(cache.Definition.MaxAge);
        // A loader that swallows its cancellation may have returned only a part of the data.
        cancellationToken.ThrowIfCancellationRequested();
        await shared.WriteAsync(term, new(version, cache.Definition.MaxAge, json), cancellationToken);
        cache.Copy.Set(new(parsed, version, expiresAt));
    }

    private async Task<SharedValueState> TryReadAsync()
    {
        _isDegraded |= _state is SharedValueState.Unavailable or SharedValueState.Unreadable;
        _isDegraded |= cache.Copy.Latest is { Version: null };
        try
        {
            var state = await ReadAsync();
            if (state == SharedValueState.Current && _isDegraded)
            {
                _isDegraded = false;
                CacheLog.Recovered(cache.Logger, cache.Election, cache.Name);
            }

            return state;
        }
        catch (Exception error)
        {
            // The message of another exception may quote the connection string.
            var reason = error is StoreUnavailableException
                ? error.Message
                : $"its client threw {error.GetType().Name}; check the connection string";
            if (_state != SharedValueState.Unavailable && !cache.Stopping.IsCancellationRequested)
                CacheLog.Unavailable(cache.Logger, cache.Election, cache.Name, reason);

            return SharedValueState.Unavailable;
        }
    }

    private async Task<SharedValueState> ReadAsync()
    {
        var before = cache.Copy.Latest;
        var known = _unreadableVersion ?? cache.Copy.Usable?.Version;
        var requestedAt = cache.Clock.GetTimestamp();
        if (await shared.ReadAsync(known, cache.Stopping) is not { } stored)
            return SharedValueState.Missing;

        if (stored.Version == known)
            return _unreadableVersion is null ? SharedValueState.Current : SharedValueState.Unreadable;

        var expiresAt = requestedAt + (stored.TimeToLive ?? cache.Definition.MaxAge).ToTicksOf(cache.Clock);
        try
        {
            cache.Copy.SetUnlessOvertaken(new(_json.Parse(stored.Json), stored.Version, expiresAt), before);
            _unreadableVersion = null;
            return SharedValueState.Current;
        }
        catch (Exception error)
        {
            // The application's constructors and converters can throw any exception.
            if (_unreadableVersion is null)
                CacheLog.Unreadable(cache.Logger, cache.Election, cache.Name, error);

            _unreadableVersion = stored.Version;
            return SharedValueState.Unreadable;
        }
    }
}
