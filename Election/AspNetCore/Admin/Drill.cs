namespace AspireElection.AspNetCore.Admin;

/// <summary>
/// The faults that a failover test currently injects into this node: paused renewals, or a cut that blocks all store
/// traffic.
/// </summary>
internal sealed class Drill(TimeProvider clock) : IDisposable
{
    private readonly Lock _gate = new();
    private CancellationTokenSource _cutBegins = new();
    private long _pausedUntil = long.MinValue;
    private long _cutUntil = long.MinValue;

    /// <summary>
    /// A token that is canceled when the next cut starts, to abort store calls that are already waiting.
    /// </summary>
    public CancellationToken CutBegins
    {
        get
        {
            lock (_gate)
                return _cutBegins.Token;
        }
    }

    public bool IsCut
    {
        get
        {
            lock (_gate)
                return clock.GetTimestamp() < _cutUntil;
        }
    }

    public void Pause(TimeSpan duration)
    {
        lock (_gate)
            _pausedUntil = After(duration);
    }

    public void Cut(TimeSpan duration)
    {
        CancellationTokenSource begins;
        lock (_gate)
        {
            _cutUntil = After(duration);
            begins = _cutBegins;
            _cutBegins = new CancellationTokenSource();
        }

        begins.Cancel();
    }

    /// <exception cref="StoreUnavailableException">A cut is in progress.</exception>
    public void ThrowIfCut() => ThrowUntil(_cutUntil, "disconnected this node from its store");

    /// <exception cref="StoreUnavailableException">Renewals are paused, or a cut is in progress.</exception>
    public void ThrowIfPaused()
    {
        ThrowIfCut();
        ThrowUntil(_pausedUntil, "paused this node's renewals and campaigns");
    }

    public void Dispose() => _cutBegins.Dispose();

    private long After(TimeSpan duration) => clock.GetTimestamp() + (long)(duration.TotalSeconds * clock.TimestampFrequency);

    private void ThrowUntil(long timestamp, string what)
    {
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            if (now < timestamp)
                throw new StoreUnavailableException(FormattableString.Invariant($"a failover test has {what} for another {clock.GetElapsedTime(now, timestamp).TotalSeconds:0.0} s"));
        }
    }
}
