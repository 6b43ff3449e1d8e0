using AspireElection.Timing;

namespace AspireElection.Tests.Redis;

/// <summary>The real clock, except that the test fires the ping timer, the store's only periodic one.</summary>
internal sealed class ManualPingClock : TimeProvider
{
    private volatile ManualTimer? _timer;

    public bool HasTimer => _timer is not null;

    public bool IsTimerDisposed => _timer is { IsDisposed: true };

    public override long TimestampFrequency => BootClock.Instance.TimestampFrequency;

    public override long GetTimestamp() => BootClock.Instance.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (period == Timeout.InfiniteTimeSpan)
            return BootClock.Instance.CreateTimer(callback, state, dueTime, period);

        _timer = new ManualTimer(callback, state);
        return _timer;
    }

    /// <summary>Calls the timer's callback, even if the timer was disposed.</summary>
    public void Ping() => _timer!.Fire();

    private sealed class ManualTimer(TimerCallback callback, object? state) : ITimer
    {
        private volatile bool _isDisposed;

        public bool IsDisposed => _isDisposed;

        public void Fire() => callback(state);

        public bool Change(TimeSpan dueTime, TimeSpan period) => !_isDisposed;

        public void Dispose() => _isDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
