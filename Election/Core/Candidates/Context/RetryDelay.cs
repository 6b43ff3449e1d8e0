using AspireElection.Timing;

namespace AspireElection;

/// <summary>The backoff of a loop after a failure, which grows from one retry period to one lease duration.</summary>
internal sealed class RetryDelay(ElectionContext context)
{
    // The backoff and the wake signal are created on first use, because a process may have thousands of elections that
    // never fail.
    private Backoff? _backoff;
    private WakeSignal? _wake;
    private volatile bool _isStopped;

    public bool IsStopped => _isStopped;

    /// <summary>Restores the initial delay after a success.</summary>
    public void Reset() => _backoff = null;

    /// <summary>Waits for the next, longer delay, or until <see cref="Stop"/> is called.</summary>
    public ValueTask NextAsync() =>
        DelayAsync((_backoff ??= new(context.Times.RetryPeriod, context.Times.LeaseDuration, context.Random)).Next());

    /// <summary>Waits for a fixed time, or until <see cref="Stop"/> is called.</summary>
    public async ValueTask DelayAsync(TimeSpan time)
    {
        var wake = new WakeSignal(context.Clock, context.Times.ClockCheckInterval);
        // With a full barrier here and in Stop, at least one of them sees the other's write.
        Interlocked.Exchange(ref _wake, wake);
        if (!_isStopped)
            await wake.WaitUntilAsync(context.Clock.After(time));
        _wake = null;
    }

    /// <summary>Ends the current delay, and makes all later ones return immediately.</summary>
    public void Stop()
    {
        _isStopped = true;
        Interlocked.Exchange(ref _wake, null)?.Set();
    }
}
