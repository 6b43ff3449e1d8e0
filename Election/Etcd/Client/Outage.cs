using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Ends pauses when a server answers again. One request asks for the whole process: a server that comes back empty has forgotten its leaders, and
/// each would have to ask all the time to hear of it soon.
/// </summary>
/// <param name="clock">Of the node.</param>
/// <param name="answers">Asks once.</param>
internal sealed class Outage(TimeProvider clock, Func<Task<bool>> answers)
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly HashSet<Wake> _pausing = [];
    private bool _asks;

    /// <summary>Until a server answers, or the time is over.</summary>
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
