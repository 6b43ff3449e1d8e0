namespace AspireElection.Timing;

/// <summary>
/// Notices from a dedicated thread that work is waiting for the thread pool. It queues a probe only while other work is
/// waiting, so it wakes no idle thread.
/// </summary>
/// <remarks>
/// The pool is <i>busy</i> while its queue is not empty, which is normal under load. It is <i>full</i> if it has also
/// left a recent probe waiting, and <i>starved</i> if it is full after having been busy for a second.
/// </remarks>
internal sealed class PoolMonitor(TimeProvider clock) : IThreadPoolWorkItem
{
    /// <summary>
    /// How often a busy pool is checked. A full pool adds a thread twice a second, and that thread runs the probe, so
    /// less frequent checks could find every probe completed.
    /// </summary>
    public static readonly TimeSpan BusyCheckInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan MaxProbeDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan StarvedAfter = TimeSpan.FromSeconds(1);

    /// <summary>Limits what one check adds to the busy time, because the whole process may have been frozen.</summary>
    private static readonly TimeSpan MaxStep = StarvedAfter / 2;

    private volatile bool _isProbeQueued;
    private volatile bool _isFull;
    private long _probeQueuedAt;
    private long _checkedAt;
    private TimeSpan _busyTime;
    private long _probeLateAt = long.MinValue;
    private long _starvedAt = long.MinValue;

    /// <summary>Raised by each check that finds the pool full. Handlers must not block.</summary>
    public event Action? Full;

    public Func<bool> HasPendingWork { get; init; } = static () => ThreadPool.PendingWorkItemCount > 0;

    public Action<IThreadPoolWorkItem> Queue { get; init; } =
        static probe => ThreadPool.UnsafeQueueUserWorkItem(probe, preferLocal: false);

    /// <summary>Whether work was waiting at the last check.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Whether the last check found the pool full.</summary>
    public bool IsFull => _isFull;

    /// <summary>The timestamp at which the pool was last seen to be starved, or <see cref="long.MinValue"/>.</summary>
    public long StarvedAt => Volatile.Read(ref _starvedAt);

    /// <summary>Called periodically, always by the same thread.</summary>
    public void Check()
    {
        var now = clock.GetTimestamp();
        var sinceLastCheck = clock.GetElapsedTime(_checkedAt, now);
        var wasBusy = IsBusy;
        // Each new term wakes the calling thread, and checks in quick succession prove nothing.
        if (wasBusy && sinceLastCheck < BusyCheckInterval / 2)
            return;

        _checkedAt = now;
        IsBusy = HasPendingWork();
        if (!IsBusy)
        {
            _busyTime = TimeSpan.Zero;
            _isFull = false;
            return;
        }

        Probe(now);
        if (!wasBusy)
            return;

        _busyTime += sinceLastCheck < MaxStep ? sinceLastCheck : MaxStep;
        _isFull = _probeLateAt >= clock.After(-StarvedAfter);
        if (!_isFull)
            return;

        if (_busyTime >= StarvedAfter)
            Volatile.Write(ref _starvedAt, now);
        Full?.Invoke();
    }

    void IThreadPoolWorkItem.Execute() => _isProbeQueued = false;

    private void Probe(long now)
    {
        if (!_isProbeQueued)
        {
            _isProbeQueued = true;
            _probeQueuedAt = now;
            Queue(this);
        }
        else if (clock.GetElapsedTime(_probeQueuedAt, now) >= MaxProbeDelay)
        {
            _probeLateAt = now;
        }
    }
}
