using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Ends retry delays as soon as etcd responds again. One probe serves the whole process. A server that restarts empty
/// has lost its leases, and without the probe every leader would have to poll constantly to detect that loss quickly.
/// </summary>
/// <param name="clock">The node's clock.</param>
/// <param name="probe">Probes the server once, and returns whether it responded.</param>
internal sealed class OutageProbe(TimeProvider clock, Func<Task<bool>> probe)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly HashSet<WakeSignal> _waiters = [];
    private bool _isProbing;

    /// <summary>Waits until the server responds or the maximum delay has elapsed.</summary>
    public async ValueTask PauseAsync(TimeSpan maxDelay)
    {
        var signal = new WakeSignal(clock, maxDelay);
        lock (_gate)
        {
            _waiters.Add(signal);
            if (!_isProbing)
                _ = DetachedTask.Start(ProbeLoopAsync);
            _isProbing = true;
        }

        await signal.WaitUntilAsync(clock.After(maxDelay));
        lock (_gate)
            _waiters.Remove(signal);
    }

    private async Task ProbeLoopAsync()
    {
        do
            await Task.Delay(ProbeInterval, clock);
        while (!await probe() && HasWaiters());
        lock (_gate)
        {
            _isProbing = false;
            foreach (var signal in _waiters)
                signal.Set();
        }
    }

    private bool HasWaiters()
    {
        lock (_gate)
            return _waiters.Count > 0;
    }
}
