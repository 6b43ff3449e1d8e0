using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Ends retry delays as soon as the server responds again. One probe serves the whole process. A server that restarts
/// empty has lost its leases, and without the probe every leader would have to poll constantly to find out quickly.
/// </summary>
/// <param name="clock">The node's clock.</param>
/// <param name="answers">Probes the server once, and returns whether it responded.</param>
internal sealed class Outage(TimeProvider clock, Func<Task<bool>> answers)
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly HashSet<Wake> _pausing = [];
    private bool _asks;

    /// <summary>Waits until the server responds or the maximum delay has elapsed.</summary>
    public async ValueTask PauseAsync(TimeSpan atMost)
    {
        var wake = new Wake(clock, atMost);
        lock (_gate)
        {
            _pausing.Add(wake);
            if (!_asks)
                _ = Apart.Start(AskAsync);
            _asks = true;
        }

        await wake.WaitUntilAsync(clock.After(atMost));
        lock (_gate)
            _pausing.Remove(wake);
    }

    private async Task AskAsync()
    {
        do
            await Task.Delay(Between, clock);
        while (!await answers() && IsAwaited());
        lock (_gate)
        {
            _asks = false;
            foreach (var wake in _pausing)
                wake.Set();
        }
    }

    private bool IsAwaited()
    {
        lock (_gate)
            return _pausing.Count > 0;
    }
}
