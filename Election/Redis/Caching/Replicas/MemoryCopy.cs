namespace AspireElection.Caching;

/// <summary>The value that a replica serves. Reading it takes no lock.</summary>
internal sealed class MemoryCopy<T>(TimeProvider clock)
{
    private readonly Lock _gate = new();
    private volatile WarmCacheEntry<T>? _latest;
    private volatile TaskCompletionSource<WarmCacheEntry<T>> _next = CreateSource();

    /// <summary>The latest entry, even if it is too old to be served.</summary>
    public WarmCacheEntry<T>? Latest => _latest;

    public WarmCacheEntry<T>? Usable => _latest is { } entry && clock.GetTimestamp() < entry.ExpiresAt ? entry : null;

    /// <summary>Returns the usable entry, or else waits for the next one.</summary>
    public Task<WarmCacheEntry<T>> WhenUsableAsync()
    {
        lock (_gate)
            return Usable is { } entry ? Task.FromResult(entry) : _next.Task;
    }

    public void Set(WarmCacheEntry<T> entry)
    {
        lock (_gate)
        {
            _latest = entry;
            _next.SetResult(entry);
            _next = CreateSource();
        }
    }

    /// <summary>Sets the result of a slow read or load, unless a shared value has arrived since it began.</summary>
    /// <param name="entry">The result.</param>
    /// <param name="before">The value of <see cref="Latest"/> at the beginning.</param>
    public void SetUnlessOvertaken(WarmCacheEntry<T> entry, WarmCacheEntry<T>? before)
    {
        lock (_gate)
        {
            if (_latest == before || Usable?.Version is null)
                Set(entry);
        }
    }

    private static TaskCompletionSource<WarmCacheEntry<T>> CreateSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);
}
