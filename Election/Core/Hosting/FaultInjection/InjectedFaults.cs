using System.Globalization;

namespace AspireElection.Hosting;

/// <summary>
/// The faults that a failover test currently injects into this node: paused renewals, or a disconnection from the store
/// (a cut).
/// </summary>
internal sealed class InjectedFaults(TimeProvider clock) : IDisposable
{
    private readonly Lock _gate = new();
    private CancellationTokenSource _nextCut = new();
    private long _pausedUntil = long.MinValue;
    private long _cutUntil = long.MinValue;

    /// <summary>
    /// A cancellation token that is canceled when a failover test next disconnects this node from its store, to abort
    /// store calls that are already waiting.
    /// </summary>
    public CancellationToken NextCutToken
    {
        get
        {
            lock (_gate)
                return _nextCut.Token;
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
            _pausedUntil = TimestampAfter(duration);
    }

    public void Cut(TimeSpan duration)
    {
        CancellationTokenSource started;
        lock (_gate)
        {
            _cutUntil = TimestampAfter(duration);
            started = _nextCut;
            _nextCut = new CancellationTokenSource();
        }

        started.Cancel();
    }

    /// <exception cref="StoreUnavailableException">
    /// A failover test has disconnected this node from its store.
    /// </exception>
    public void ThrowIfCut() => ThrowIfBefore(_cutUntil, "disconnected this node from its store");

    /// <exception cref="StoreUnavailableException">
    /// A failover test has paused renewals or disconnected this node from its store.
    /// </exception>
    public void ThrowIfPaused()
    {
        ThrowIfCut();
        ThrowIfBefore(_pausedUntil, "paused this node's renewals and campaigns");
    }

    public void Dispose() => _nextCut.Dispose();

    private long TimestampAfter(TimeSpan duration) =>
        clock.GetTimestamp() + (long)(duration.TotalSeconds * clock.TimestampFrequency);

    private void ThrowIfBefore(long timestamp, string effect)
    {
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            if (now >= timestamp)
                return;

            var seconds = clock.GetElapsedTime(now, timestamp).TotalSeconds;
            var message = string.Create(
                CultureInfo.InvariantCulture, $"a failover test has {effect} for another {seconds:0.0} s");
            throw new StoreUnavailableException(message) { IsInjected = true };
        }
    }
}
