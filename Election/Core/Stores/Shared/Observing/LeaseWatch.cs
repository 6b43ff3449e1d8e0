using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Watches one lease for all its observers. It refreshes at the start, whenever <see cref="Signal"/> is set, and at the
/// time that the last refresh returned. An exception ends the watch and is passed to the observers, which then retry.
/// </summary>
internal abstract class LeaseWatch(ObservedLease observed, TimeProvider clock) : ILeaseWatch
{
    private volatile bool _isStopped;
    private CancellationTokenSource? _request;

    public abstract Sighting? Newest { get; }

    protected ObservedLease Observed => observed;

    /// <summary>Set this signal to request a refresh of the lease's state.</summary>
    protected WakeSignal Signal { get; } = new(clock, TimeSpan.FromSeconds(1));

    public void Start() => _ = DetachedTask.Start(RunAsync);

    public void Stop()
    {
        _isStopped = true;
        Interrupt();
    }

    /// <summary>
    /// Subscribes to lease notifications on the first call, and notifies <see cref="Observed"/> of any change of the
    /// lease.
    /// </summary>
    /// <param name="woken">
    /// Whether the signal caused this refresh. False on the first call, and if the refresh time that the last call
    /// returned was reached.
    /// </param>
    /// <returns>The timestamp at which to refresh again if no notification arrives.</returns>
    protected abstract ValueTask<long> RefreshAsync(bool woken);

    protected abstract void StopListening();

    /// <summary>
    /// Returns a cancellation token for one store request, canceled when the lease watch stops or is interrupted.
    /// </summary>
    protected CancellationToken StartRequest()
    {
        // The cancellation source is not disposed, because another thread may cancel it just as the request completes.
        var request = new CancellationTokenSource();
        Interlocked.Exchange(ref _request, request);
        return _isStopped ? throw new OperationCanceledException() : request.Token;
    }

    /// <summary>Requests a refresh of the lease's state, and cancels the store request in flight.</summary>
    protected void Interrupt()
    {
        Signal.Set();
        _request?.Cancel();
    }

    private async Task RunAsync()
    {
        Exception? error = null;
        try
        {
            var woken = false;
            while (!_isStopped)
            {
                var refreshAt = await RefreshAsync(woken);
                _request = null;
                woken = await Signal.WaitUntilAsync(refreshAt);
            }
        }
        catch (Exception exception)
        {
            error = exception;
        }

        StopListening();
        observed.Complete(error);
    }
}
