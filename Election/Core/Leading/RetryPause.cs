using AspireElection.Timing;

namespace AspireElection;

/// <summary>The backoff of a loop after a failure, which grows from one retry period to one lease duration.</summary>
internal sealed class RetryPause(ElectionContext with)
{
    // Created on first use, because a process may have thousands of elections that never fail.
    private Backoff? _backoff;
    private Wake? _wake;
    private volatile bool _stops;

    public bool Stops => _stops;

    /// <summary>Restores the initial delay after a success.</summary>
    public void Reset() => _backoff = null;

    /// <summary>Waits for the next, longer delay, or until <see cref="Stop"/> is called.</summary>
    public ValueTask NextAsync() => ForAsync((_backoff ??= new(with.Times.RetryPeriod, with.Times.Lease, with.Random)).Next());

    /// <summary>Waits for a fixed time, or until <see cref="Stop"/> is called.</summary>
    public async ValueTask ForAsync(TimeSpan time)
    {
        var wake = new Wake(with.Clock, with.Times.Slice);
        // With a full barrier here and in Stop, at least one of them sees the other's write.
        Interlocked.Exchange(ref _wake, wake);
        if (!_stops)
            await wake.WaitUntilAsync(with.Clock.After(time));
        _wake = null;
    }

    /// <summary>Ends the current delay, and makes all later ones return immediately.</summary>
    public void Stop()
    {
        _stops = true;
        Interlocked.Exchange(ref _wake, null)?.Set();
    }
}
