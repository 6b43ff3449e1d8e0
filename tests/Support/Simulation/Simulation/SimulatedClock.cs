namespace AspireElection.Tests.Simulation;

/// <summary>A clock that advances only when the simulation moves it to the next timer.</summary>
internal sealed class SimulatedClock : TimeProvider
{
    private readonly PriorityQueue<SimulatedTimer, (long Due, long Order)> _timers = new();
    private long _order;

    public long Now { get; private set; }

    /// <summary>The offset of the wall clock, which must never affect the election.</summary>
    public TimeSpan WallOffset { get; set; }

    /// <summary>
    /// The least delay of a timer that is set to a second or more. Such timers fire late, as they may on a real system,
    /// so that days of the library's periodic checks take less time to simulate.
    /// </summary>
    public TimeSpan CoarseDelay { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Now;

    public override DateTimeOffset GetUtcNow() =>
        new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddTicks(Now) + WallOffset;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SimulatedTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>
    /// Advances to the next timer and fires it. Returns false if none is due by <paramref name="limit"/>.
    /// </summary>
    public bool FireNext(long limit)
    {
        while (_timers.TryPeek(out var timer, out var at))
        {
            if (timer.Order != at.Order)
            {
                _timers.Dequeue();
                continue;
            }

            if (at.Due > limit)
                return false;
            _timers.Dequeue();
            Now = Math.Max(Now, at.Due);
            timer.Fire();
            return true;
        }

        return false;
    }

    /// <summary>Advances time without firing timers, as in a process pause or a host suspend.</summary>
    public void Skip(TimeSpan duration) => Now += duration.Ticks;

    public void MoveTo(long timestamp) => Now = Math.Max(Now, timestamp);

    private sealed class SimulatedTimer(SimulatedClock clock, TimerCallback callback, object? state) : ITimer
    {
        private TimeSpan _period = Timeout.InfiniteTimeSpan;

        public long Order { get; private set; } = -1;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _period = period;
            Order = -1;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                if (dueTime.TotalSeconds >= 1 && dueTime < clock.CoarseDelay)
                    dueTime = clock.CoarseDelay;
                Order = clock._order++;
                clock._timers.Enqueue(this, (clock.Now + dueTime.Ticks, Order));
            }

            return true;
        }

        public void Fire()
        {
            Order = -1;
            callback(state);
            if (_period != Timeout.InfiniteTimeSpan && _period > TimeSpan.Zero && Order < 0)
                Change(_period, _period);
        }

        public void Dispose() => Order = -1;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
