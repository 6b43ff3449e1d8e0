using AspireElection.Timing;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>
/// Caches the latest version of an election's leader Lease, and watches it while there are listeners.
/// </summary>
/// <remarks>
/// A watch can end at any time: the server closes it, its resource version has expired (410), or the connection breaks.
/// In every case the cache reads the Lease and starts a new watch from that version. A watch on a dead connection never
/// ends, so it is abandoned when it has been idle for so long that a live leader would have renewed.
/// </remarks>
internal sealed class LeaseCache(LeaseApi api, string name)
{
    /// <summary>While the lease is free, the only event that can be missed is a new leader.</summary>
    private static readonly TimeSpan IdleTimeoutWhenFree = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();

    /// <summary>Maps each listener to the error that ended its watch, if any.</summary>
    private readonly Dictionary<WakeSignal, StoreUnavailableException?> _listeners = [];

    private CancellationTokenSource? _watching;
    private LeaseView? _latest;
    private long _updatedAt;
    private bool _isCurrent;

    /// <summary>
    /// The latest known version of the Lease, or null before the first read. Without listeners it may be stale, in
    /// which case the server rejects writes that are based on it.
    /// </summary>
    public LeaseView? Latest => Volatile.Read(ref _latest);

    private TimeProvider Clock => api.Clock;

    /// <summary>
    /// Signals the listener on every new version of the Lease and when the server becomes unavailable. Does nothing if
    /// the listener is already registered.
    /// </summary>
    public void AddListener(WakeSignal listener)
    {
        lock (_lock)
        {
            if (_listeners.TryAdd(listener, null) && _watching is null)
            {
                var watching = _watching = new CancellationTokenSource();
                _ = DetachedTask.Start(() => WatchAsync(watching));
            }
        }
    }

    public void RemoveListener(WakeSignal listener)
    {
        CancellationTokenSource? last = null;
        lock (_lock)
        {
            if (_listeners.Remove(listener) && _listeners.Count == 0)
                (last, _watching, _isCurrent) = (_watching, null, false);
        }

        // Cancel asynchronously: this thread may just have acquired the lease, and must not run the watch's
        // continuations.
        _ = last?.CancelAsync();
    }

    /// <summary>
    /// Returns the latest version of the Lease, or null until the watch has started and from the end of a watch until
    /// the server responds again. An acquisition based on an older version would be futile, and a stalled server could
    /// apply it later, long after the candidate has given up.
    /// </summary>
    /// <exception cref="StoreUnavailableException">
    /// The server is unavailable, and this listener receives no more updates.
    /// </exception>
    public LeaseView? GetCurrent(WakeSignal listener)
    {
        lock (_lock)
        {
            if (_listeners[listener] is { } failure)
                throw failure;
            return _isCurrent ? _latest : null;
        }
    }

    /// <summary>Reads the current Lease from the server.</summary>
    public async ValueTask<LeaseView> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        (await ReadWithVersionAsync(timeout, cancellationToken)).View;

    /// <summary>
    /// Writes a term record to the Lease, on condition that the Lease still has the version that was seen.
    /// </summary>
    /// <returns>The new version of the Lease, or null if the Lease changed after it was seen.</returns>
    public async ValueTask<LeaseView?> WriteAsync(
        LeaseView seen, TermRecord record, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var write = new LeaseWrite(record, seen, api.Time.Now);
        var written = seen.Lease is null
            ? await api.CreateAsync(name, write.Annotations, write.Spec, timeout, cancellationToken)
            : await api.PatchAsync(name, write.Patch, timeout, cancellationToken);
        return written is null ? null : Update(written, written.Metadata.ResourceVersion, Clock.GetTimestamp());
    }

    private async ValueTask<(LeaseView View, string Version)> ReadWithVersionAsync(
        TimeSpan timeout, CancellationToken cancellationToken)
    {
        var requestedAt = Clock.GetTimestamp();
        var (lease, version) = await api.ReadAsync(name, timeout, cancellationToken);
        return (Update(lease, lease?.Metadata.ResourceVersion ?? version, requestedAt), version);
    }

    /// <summary>
    /// Caches a version of the Lease if it is newer. A version that is already cached keeps the time when it was first
    /// seen.
    /// </summary>
    /// <param name="lease">The Lease, or null if it does not exist.</param>
    /// <param name="version">The resource version.</param>
    /// <param name="requestedAt">
    /// When the request was sent. The response replaces anything received before then, even with a higher version,
    /// because a server that lost its data restarts its version numbers.
    /// </param>
    private LeaseView Update(V1Lease? lease, string version, long requestedAt)
    {
        var number = LeaseView.ParseVersion(version);
        lock (_lock)
        {
            if (_latest is { } known)
            {
                if (known.Version == number && known.Lease?.Metadata.Uid == lease?.Metadata.Uid)
                    return known;
                if (number <= known.Version && requestedAt <= _updatedAt)
                    return known;
                // The Lease is still missing. The resource version is then that of the whole cluster, so it keeps
                // increasing.
                if (known.Lease is null && lease is null)
                    return known;
            }

            _updatedAt = Clock.GetTimestamp();
            var newest = new LeaseView(lease, number, _updatedAt);
            Volatile.Write(ref _latest, newest);
            WakeAll();
            return newest;
        }
    }

    private async Task WatchAsync(CancellationTokenSource watching)
    {
        StoreUnavailableException? failure = null;
        try
        {
            for (var delay = InitialRetryDelay; ;)
            {
                SetCurrent(watching, false);
                var (_, version) = await ReadWithVersionAsync(RequestTimeout.Max, watching.Token);
                SetCurrent(watching, true);
                var startedAt = Clock.GetTimestamp();
                await ConsumeEventsAsync(version, watching.Token);
                // Back off so that a watch that keeps ending immediately does not overload the server. No events arrive
                // during the delay, so it is limited to a small fraction of the lease duration.
                var maxDelay = RequestTimeout.ForLease(Latest!.Duration) / 2;
                var wasWatchStable = Clock.GetElapsedTime(startedAt) > maxDelay;
                if (wasWatchStable)
                    delay = InitialRetryDelay;
                else
                    delay = delay * 2 < maxDelay ? delay * 2 : maxDelay;
                await Task.Delay(delay, Clock, watching.Token);
            }
        }
        catch (OperationCanceledException) when (watching.IsCancellationRequested)
        {
            // The last listener was removed.
        }
        catch (StoreUnavailableException exception)
        {
            failure = exception;
        }
        catch (Exception exception)
        {
            // Every other failure must be reported too, or the listeners would wait forever for a watch that has ended.
            failure = api.CreateException(exception, RequestTimeout.Max);
        }

        lock (_lock)
        {
            if (_watching != watching)
                return;
            (_watching, _isCurrent) = (null, false);
            foreach (var listener in _listeners.Keys.ToList())
                _listeners[listener] = failure;
            WakeAll();
        }
    }

    private void SetCurrent(CancellationTokenSource watching, bool isCurrent)
    {
        lock (_lock)
        {
            if (_isCurrent == isCurrent || _watching != watching)
                return;
            _isCurrent = isCurrent;
            WakeAll();
        }
    }

    private void WakeAll()
    {
        foreach (var listener in _listeners.Keys)
            listener.Set();
    }

    private async Task ConsumeEventsAsync(string version, CancellationToken cancellationToken)
    {
        using var idle = new CancellationTokenSource(IdleTimeout, Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, idle.Token);
        try
        {
            await foreach (var (lease, isDeleted) in api.WatchAsync(name, version, linked.Token))
            {
                // A watch event may be stale, so only its resource version decides whether it is newer than the cached
                // Lease.
                Update(isDeleted ? null : lease, lease.Metadata.ResourceVersion, long.MinValue);
                idle.CancelAfter(IdleTimeout);
            }
        }
        catch (k8s.Autorest.HttpOperationException httpError)
            when (httpError.Response.StatusCode is System.Net.HttpStatusCode.Forbidden
                or System.Net.HttpStatusCode.Unauthorized)
        {
            throw api.CreateException(httpError, RequestTimeout.Max);
        }
        catch (k8s.Autorest.HttpOperationException httpError)
        {
            // Without a watch no handover is seen, so the Retry-After delay is capped at the request timeout.
            var delay = RetryAfter.GetDelay(httpError, api.Time.Now, limit: RequestTimeout.ForLease(Latest!.Duration));
            await Task.Delay(delay, Clock, cancellationToken);
        }
        catch (Exception exception) when (KubernetesErrors.IsExpected(exception) ||
            (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            // The watch broke or was idle for too long. The next read of the Lease shows whether the server is
            // available.
        }
    }

    /// <summary>How long a watch may be idle. A live leader renews once or twice within this time.</summary>
    private TimeSpan IdleTimeout =>
        (Latest is { IsHeld: true } held ? held.Duration * 0.75 : IdleTimeoutWhenFree).ForTimer();
}
