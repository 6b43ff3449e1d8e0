namespace AspireElection.Tests.Histories;

/// <summary>
/// The clocks of one simulated host. The boot clock has its own rate and origin and never stops. The wall clock can be
/// stepped. Timers fire late after a process pause and do not advance during a machine suspend.
/// </summary>
internal sealed class NodeClock(TrueTime time, Host host, NodePlan node, Plan plan) : TimeProvider
{
    private static readonly DateTimeOffset s_epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private long _readAt = -1;
    private long _read;

    /// <summary>The offset of the wall clock from true time.</summary>
    public TimeSpan WallOffset { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp()
    {
        if (_readAt != time.Now)
        {
            _readAt = time.Now;
            var passed = plan.Mutant == WorldMutant.ClockStopsDuringSuspend ? time.Now - host.SuspendedFor : time.Now;
            _read = node.Origin + (long)(passed * node.Rate);
        }

        return _read;
    }

    public override DateTimeOffset GetUtcNow() =>
        s_epoch.AddTicks((long)(time.Now * (plan.WallClocksAgree ? 1 : node.Rate))) + WallOffset;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new NodeTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Converts a duration on this clock to true time.</summary>
    public long InTrueTime(long ticks) => (long)(ticks / node.Rate);

    /// <summary>
    /// Schedules a timer as the operating system does: truncated to whole milliseconds, and slightly late.
    /// </summary>
    private void Arm(NodeTimer timer, TimeSpan dueTime)
    {
        var whole = dueTime.Ticks - dueTime.Ticks % TimeSpan.TicksPerMillisecond;
        timer.SuspendedBefore = host.SuspendedFor;
        timer.DueAt = time.Now + InTrueTime(whole) + host.NextTimerDelay();
        time.At(timer.DueAt, timer);
    }

    private sealed class NodeTimer(NodeClock clock, TimerCallback callback, object? state) : ScheduledEvent, ITimer
    {
        public long SuspendedBefore { get; set; }

        public long DueAt { get; set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (period > TimeSpan.Zero)
                throw new NotSupportedException("Periodic timers are not simulated, because the core uses none.");
            Order = 0;
            if (dueTime != Timeout.InfiniteTimeSpan)
                clock.Arm(this, dueTime);
            return true;
        }

        public override void Fire()
        {
            var host = clock.Host;
            if (host.Defer(this))
                return;
            var slept = host.SuspendedFor - SuspendedBefore;
            if (slept > 0)
            {
                SuspendedBefore += slept;
                clock.Time.At(DueAt += slept, this);
                return;
            }

            host.Run(callback, state);
        }

        public void Dispose() => Order = 0;

        public ValueTask DisposeAsync()
        {
            Order = 0;
            return ValueTask.CompletedTask;
        }
    }

    private Host Host => host;

    private TrueTime Time => time;
}
