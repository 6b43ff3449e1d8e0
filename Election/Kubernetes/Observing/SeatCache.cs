using AspireElection.Timing;
using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>What this process knows of one seat: the newest version of its Lease, watched for as long as somebody listens.</summary>
/// <remarks>
/// A watch ends at any time: by the server's will, because its version is no longer kept (410), or because the connection broke. Each end is
/// answered alike, by a look and a new watch from there. One over a dead connection does not end: it is left when it was silent for so long that a
/// living leader would have renewed.
/// </remarks>
internal sealed class SeatCache(LeaseApi api, string name)
{
    /// <summary>A seat that nobody holds has no news to miss but a new leader.</summary>
    private static readonly TimeSpan QuietWhenFree = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();

    /// <summary>Each with what ended its watch.</summary>
    private readonly Dictionary<Wake, StoreUnavailableException?> _listeners = [];

    private CancellationTokenSource? _watching;
    private SeatView? _newest;
    private long _heardAt;
    private bool _isCurrent;

    /// <summary>Null before the first look. It may be old where nobody listens: then the server refuses what is built on it.</summary>
    public SeatView? Newest => Volatile.Read(ref _newest);

    private TimeProvider Clock => api.Clock;

    /// <summary>Wakes the listener at each new version, and when the server is away. Does nothing for one that listens.</summary>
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

        // Not on this thread, which may have been granted the seat: what waited for the watch goes on with it.
        _ = last?.CancelAsync();
    }

    /// <summary>
    /// The newest, but null until it is watched, and while the server has not answered after a watch that ended: a seat that was seen before would be
    /// taken in vain then, and again by the server once it goes on, for somebody who has long given up.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The server is away, and this listener hears nothing any more.</exception>
    public SeatView? CurrentFor(Wake listener)
    {
        lock (_gate)
            return _listeners[listener] is { } failure ? throw failure : _isCurrent ? _newest : null;
    }

    /// <summary>Asks the server for the Lease as it is now.</summary>
    public async ValueTask<SeatView> LookAsync(TimeSpan bound, CancellationToken cancellationToken) => (await AskAsync(bound, cancellationToken)).Seat;

    /// <summary>Writes the last term into the Lease, if that still is as it was seen.</summary>
    /// <returns>Null when it is not.</returns>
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

    /// <summary>Keeps what is newer, and the time of the first sight of what is known.</summary>
    /// <param name="lease">Null where there is none.</param>
    /// <param name="version">Its version.</param>
    /// <param name="askedAt">
    /// From when it is true in any case: news that were heard before that give way, whatever their number. A server that lost its data counts anew.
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
                // Missing still: its version is that of the whole store, and goes on growing.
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
                // One that ends again and again at once would keep the server busy. Nothing is heard meanwhile, so it is a small part of the lease.
                var longest = RequestBound.Of(Newest!.Duration) / 2;
                pause = Clock.GetElapsedTime(begun) > longest ? FirstPause : pause * 2 < longest ? pause * 2 : longest;
                await Task.Delay(pause, Clock, watching.Token);
            }
        }
        catch (OperationCanceledException) when (watching.IsCancellationRequested)
        {
            // Nobody listens any more.
        }
        catch (StoreUnavailableException exception)
        {
            failure = exception;
        }
        catch (Exception exception)
        {
            // Whatever else it was: a watch that ends without saying so is waited for by its listeners for ever.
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
                // An event may be old: its number alone says whether it is news.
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
            // The next look tells whether the server is there.
        }
    }

    /// <summary>A living leader has renewed once or twice within this time.</summary>
    private TimeSpan Quiet => (Newest is { IsHeld: true } held ? held.Duration * 0.75 : QuietWhenFree).ForTimer();
}
