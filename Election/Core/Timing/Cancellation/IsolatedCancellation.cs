namespace AspireElection.Timing;

/// <summary>
/// Follows a shared token for one call into a store or the application. A linked source would run that call's callbacks
/// inline, and a driver's callback can block while it connects to send a cancel request.
/// </summary>
internal sealed class IsolatedCancellation : IDisposable
{
    // The source is never disposed, because its cancellation may still be queued when the call ends.
    private readonly CancellationTokenSource _source = new();
    private readonly ElectionThreads _threads;
    private readonly CancellationToken _shared;
    private readonly CancellationTokenRegistration _forwarding;

    public IsolatedCancellation(ElectionThreads threads, CancellationToken shared)
    {
        _threads = threads;
        _shared = shared;
        if (shared.IsCancellationRequested)
            _source.Cancel();
        else
            _forwarding = threads.Forward(_source, shared);
    }

    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        // An earlier callback of the shared token may have made the caller abandon a call that is still running.
        if (_forwarding.Unregister() && _shared.IsCancellationRequested)
            _threads.Cancel(_source);
    }
}
