namespace AspireElection.Timing;

/// <summary>Receives a notification when the wall clock jumps relative to the boot clock.</summary>
internal interface IClockJumpListener
{
    /// <summary>Called by the shared timer after a clock jump. Must not block or throw.</summary>
    /// <param name="offset">The new value of <see cref="ClockJumpDetector.Offset"/>.</param>
    void OnClockJumped(TimeSpan offset);
}

/// <summary>
/// Detects jumps of the wall clock relative to the boot clock, as after a restored snapshot, a clock step or a suspend.
/// The wall clock decides nothing, but a jump is a reason for a leader to renew immediately.
/// </summary>
internal sealed class ClockJumpDetector(TimeProvider clock)
{
    /// <summary>
    /// Clock jumps below this threshold are ignored, which avoids needless calls to thousands of listeners.
    /// </summary>
    private static readonly TimeSpan Threshold = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<IClockJumpListener> _watchers = [];
    private TimeSpan _notifiedOffset;

    /// <summary>The wall clock minus the boot clock. Only changes of this value are meaningful.</summary>
    public TimeSpan Offset => TimeSpan.FromTicks(clock.GetUtcNow().Ticks) - clock.GetElapsedTime(0);

    public void Add(IClockJumpListener watcher)
    {
        lock (_gate)
            _watchers.Add(watcher);
    }

    public void Remove(IClockJumpListener watcher)
    {
        lock (_gate)
            _watchers.Remove(watcher);
    }

    /// <summary>Whether the clock has jumped since the last notification.</summary>
    public bool HasJumped => GetOffsetIfJumped() is not null;

    /// <summary>Notifies all watchers if the clock has jumped since the last notification.</summary>
    public void Check()
    {
        IClockJumpListener[] watchers;
        TimeSpan offset;
        lock (_gate)
        {
            if (GetOffsetIfJumped() is not { } jumped)
                return;
            _notifiedOffset = offset = jumped;
            watchers = [.. _watchers];
        }

        foreach (var watcher in watchers)
            watcher.OnClockJumped(offset);
    }

    private TimeSpan? GetOffsetIfJumped()
    {
        var before = clock.GetTimestamp();
        var offset = Offset;
        // A pause between reading the wall clock and the boot clock would be mistaken for a clock jump.
        return clock.GetElapsedTime(before) <= Threshold && (offset - _notifiedOffset).Duration() >= Threshold
            ? offset
            : null;
    }
}
