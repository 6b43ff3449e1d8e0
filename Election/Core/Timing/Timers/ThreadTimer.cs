namespace AspireElection.Timing;

/// <summary>
/// A timer that calls back on a dedicated thread. A system timer wakes its thread three times per second of waiting,
/// and then the thread pool, which dominates the CPU time of an idle process.
/// </summary>
/// <param name="clock">The clock by which the timer is due.</param>
/// <param name="callback">Must neither block nor throw.</param>
internal sealed class ThreadTimer(TimeProvider clock, Action callback) : ITimer
{
    private static readonly TimeSpan MaxSleep = TimeSpan.FromDays(1);

    private readonly object _gate = new();
    private long _dueAt = long.MaxValue;
    private bool _isStarted;

    /// <inheritdoc/>
    /// <remarks>The timer fires once; the period is ignored.</remarks>
    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        lock (_gate)
        {
            _dueAt = dueTime == Timeout.InfiniteTimeSpan ? long.MaxValue : clock.After(dueTime);
            if (!_isStarted)
                new Thread(Run) { IsBackground = true, Name = "election waits" }.UnsafeStart();
            _isStarted = true;
            Monitor.Pulse(_gate);
        }

        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private void Run()
    {
        while (true)
        {
            lock (_gate)
            {
                while (clock.Until(_dueAt) is var left && left > TimeSpan.Zero)
                    Monitor.Wait(_gate, left < MaxSleep ? left.ForTimer() : MaxSleep);
                _dueAt = long.MaxValue;
            }

            callback();
        }
    }
}
