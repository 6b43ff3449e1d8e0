namespace AspireElection.Caching;

/// <summary>The value that a replica serves, which never goes back to an older one. Reading takes no lock.</summary>
internal sealed class MemoryCopy<T>(TimeProvider clock, EnvironmentGuard? environment)
{
    private readonly Lock _gate = new();
    private volatile WarmCacheEntry<T>? _latest;
    private volatile TaskCompletionSource<WarmCacheEntry<T>> _next = CreateSource();
    private volatile CacheVersion _known = CacheVersion.None;

    /// <summary>The latest entry, even if it is too old to be served.</summary>
    public WarmCacheEntry<T>? Latest => _latest;

    public WarmCacheEntry<T>? Usable =>
        _latest is { } entry && clock.GetTimestamp() < entry.ExpiresAt && !IsForeign(entry) ? entry : null;

    public TimeSpan? Age => _latest is { } entry ? clock.GetElapsedTime(entry.LoadedAt) : null;

    /// <summary>Completes with the next entry that is accepted.</summary>
    public Task<WarmCacheEntry<T>> Next => _next.Task;

    /// <summary>The latest write and run request that this replica knows. A load that begins now covers both.</summary>
    public CacheVersion Known => _known;

    /// <summary>Returns the usable entry, or else waits for the next one.</summary>
    public Task<WarmCacheEntry<T>> WhenUsableAsync()
    {
        lock (_gate)
            return Usable is { } entry ? Task.FromResult(entry) : Next;
    }

    public void Learn(CacheVersion version)
    {
        lock (_gate)
        {
            var latest = version.IsWrittenBefore(_known) ? _known : version;
            _known = latest with { Request = Math.Max(version.Request, _known.Request) };
        }
    }

    public void LearnRequest(long request) => Learn(CacheVersion.None with { Request = request });

    /// <summary>Serves the entry from now on, unless the usable one is newer.</summary>
    public void Offer(WarmCacheEntry<T> entry)
    {
        lock (_gate)
        {
            Learn(entry.Version);
            if (Usable is { } current && entry.Version.IsOlderThan(current.Version))
                return;

            _latest = entry;
            Interlocked.Exchange(ref _next, CreateSource()).SetResult(entry);
        }
    }

    private bool IsForeign(WarmCacheEntry<T> entry) => entry.IsShared && environment?.IsForeign(entry.Term) == true;

    private static TaskCompletionSource<WarmCacheEntry<T>> CreateSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
