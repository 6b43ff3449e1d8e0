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
internal sealed class SeatCache(LeaseApi api, string name)
{
    /// <summary>While the lease is free, the only event that can be missed is a new leader.</summary>
    private static readonly TimeSpan QuietWhenFree = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();

    /// <summary>Maps each listener to the error that ended its watch, if any.</summary>
    private readonly Dictionary<Wake, StoreUnavailableException?> _listeners = [];

    private CancellationTokenSource? _watching;
    private SeatView? _newest;
    private long _heardAt;
    private bool _isCurrent;

    /// <summary>
    /// The latest known version, or null before the first read. Without listeners it may be stale, in which case the
    /// server rejects writes that are based on it.
    /// </summary>
    public SeatView? Newest => Volatile.Read(ref _newest);

    private TimeProvider Clock => api.Clock;

    /// <summary>
    /// Signals the listener on every new version and when the server becomes unavailable. Does nothing if the listener
    /// is already registered.
    /// </summary>
    public void Listen(Wake listener)
    {
        lock (_gate)
        {
            if (_listeners.TryAdd(listener, null) && _watching is null)
            {
                var watching = _watching = new CancellationTokenSource();
                _ = Apart.Start(() => WatchAsync(watching));
            }
        }
    }

    public void StopListening(Wake listener)
    {
        CancellationTokenSource? last = null;
        lock (_gate)
        {
            if (_listeners.Remove(listener) && _listeners.Count == 0)
                (last, _watching, _isCurrent) = (_watching, null, false);
        }

        // Cancel asynchronously: this thread may just have acquired the lease, and must not run the watch's
        // continuations.
        _ = last?.CancelAsync();
    }

    /// <summary>
    /// Returns the latest version, or null until the watch has started and from the end of a watch until the server
    /// responds again. An attempt based on an older version would be futile, and a stalled server could apply it later,
    /// long after the candidate has given up.
    /// </summary>
    /// <exception cref="StoreUnavailableException">
    /// The server is unavailable, and this listener receives no more updates.
    /// </exception>
    public SeatView? CurrentFor(Wake listener)
    {
        lock (_gate)
            return _listeners[listener] is { } failure ? throw failure : _isCurrent ? _newest : null;
    }

    /// <summary>Reads the current Lease from the server.</summary>
    public async ValueTask<SeatView> LookAsync(TimeSpan bound, CancellationToken cancellationToken) => (await AskAsync(bound, cancellationToken)).Seat;

    /// <summary>
    /// Writes a term record to the Lease, on condition that the Lease still has the version that was seen.
    /// </summary>
    /// <returns>The new version, or null if the Lease has changed.</returns>
    public async ValueTask<SeatView?> WriteAsync(SeatView seen, TermRecord record, TimeSpan bound, CancellationToken cancellationToken)
    {
        var write = new SeatWrite(record, seen, api.Time.Now);
        var written = seen.Lease is null
            ? await api.CreateAsync(name, write.Annotations, write.Spec, bound, cancellationToken)
            : await api.PatchAsync(name, write.Patch, bound, cancellationToken);
        return written is null ? null : Hear(written, written.Metadata.ResourceVersion, Clock.GetTimestamp());
    }

    private async ValueTask<(SeatView Seat, string Version)> AskAsync(TimeSpan bound, CancellationToken cancellationToken)
    {
        var askedAt = Clock.GetTimestamp();
        var (lease, version) = await api.LookAsync(name, bound, cancellationToken);
        return (Hear(lease, lease?.Metadata.ResourceVersion ?? version, askedAt), version);
    }

    /// <summary>
    /// Caches a version if it is newer. A version that is already cached keeps the time when it was first seen.
    /// </summary>
    /// <param name="lease">The Lease, or null if it does not exist.</param>
    /// <param name="version">The resource version.</param>
    /// <param name="askedAt">
    /// When the request was sent. The response replaces anything received before then, even with a higher version,
    /// because a server that lost its data restarts its version numbers.
    /// </param>
    private SeatView Hear(V1Lease? lease, string version, long askedAt)
    {
        var number = SeatView.Number(version);
        lock (_gate)
        {
            if (_newest is { } known)
            {
                if (known.Version == number && known.Lease?.Metadata.Uid == lease?.Metadata.Uid)
                    return known;
                if (number <= known.Version && askedAt <= _heardAt)
                    return known;
                // The Lease is still missing. The version is that of the whole store, so it keeps increasing.
                if (known.Lease is null && lease is null)
                    return known;
            }

            _heardAt = Clock.GetTimestamp();
            var newest = new SeatView(lease, number, _heardAt);
            Volatile.Write(ref _newest, newest);
            WakeAll();
            return newest;
        }
    }

    private async Task WatchAsync(CancellationTokenSource watching)
    {
        StoreUnavailableException? failure = null;
        try
        {
            for (var pause = FirstPause; ;)
            {
                SetCurrent(watching, false);
                var (_, version) = await AskAsync(RequestBound.Longest, watching.Token);
                SetCurrent(watching, true);
                var begun = Clock.GetTimestamp();
                await FollowAsync(version, watching.Token);
                // Back off so that a watch that keeps ending immediately does not overload the server. No events arrive
                // during the delay, so it is limited to a small fraction of the lease duration.
                var longest = RequestBound.Of(Newest!.Duration) / 2;
                pause = Clock.GetElapsedTime(begun) > longest ? FirstPause : pause * 2 < longest ? pause * 2 : longest;
                await Task.Delay(pause, Clock, watching.Token);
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
            failure = api.Error(exception, RequestBound.Longest);
        }

        lock (_gate)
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
        lock (_gate)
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

    private async Task FollowAsync(string version, CancellationToken cancellationToken)
    {
        using var quiet = new CancellationTokenSource(Quiet, Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, quiet.Token);
        try
        {
            await foreach (var (lease, isDeleted) in api.WatchAsync(name, version, either.Token))
            {
                // An event may be stale, so only its version decides whether it is newer than the cache.
                Hear(isDeleted ? null : lease, lease.Metadata.ResourceVersion, long.MinValue);
                quiet.CancelAfter(Quiet);
            }
        }
        catch (k8s.Autorest.HttpOperationException refusal) when (refusal.Response.StatusCode is System.Net.HttpStatusCode.Forbidden or System.Net.HttpStatusCode.Unauthorized)
        {
            throw api.Error(refusal, RequestBound.Longest);
        }
        catch (k8s.Autorest.HttpOperationException refusal)
        {
            // Without a watch no handover is seen, so the delay is limited like that of any other request.
            var delay = RetryAfter.Of(refusal, api.Time.Now, limit: RequestBound.Of(Newest!.Duration));
            await Task.Delay(delay, Clock, cancellationToken);
        }
        catch (Exception exception) when (KubernetesErrors.IsExpected(exception) ||
            (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            // The next read shows whether the server is available.
        }
    }

    /// <summary>How long a watch may be idle. A live leader renews once or twice within this time.</summary>
    private TimeSpan Quiet => (Newest is { IsHeld: true } held ? held.Duration * 0.75 : QuietWhenFree).ForTimer();
}
