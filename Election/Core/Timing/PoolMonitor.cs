namespace AspireElection.Timing;

/// <summary>
/// Notices from a dedicated thread that the thread pool does not run queued work. It queues a probe only while other
/// work is waiting, so it wakes no idle thread.
/// </summary>
internal sealed class PoolMonitor(TimeProvider clock) : IThreadPoolWorkItem
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(500);

    private volatile bool _isQueued;
    private long _queuedAt;
    private bool _wasLate;
    private long _starvedAt = long.MinValue;

    public Func<bool> HasPendingWork { get; init; } = static () => ThreadPool.PendingWorkItemCount > 0;

    public Action<IThreadPoolWorkItem> Queue { get; init; } =
        static probe => ThreadPool.UnsafeQueueUserWorkItem(probe, preferLocal: false);

    /// <summary>The timestamp at which the pool was last seen to be starved, or <see cref="long.MinValue"/>.</summary>
    public long StarvedAt => Volatile.Read(ref _starvedAt);

    /// <summary>Called periodically, always by the same thread.</summary>
    public void Check()
    {
        if (!_isQueued && HasPendingWork())
        {
            (_isQueued, _queuedAt, _wasLate) = (true, clock.GetTimestamp(), false);
            Queue(this);
        }
        // A probe that is late only once may have been queued just before the whole process was frozen.
        else if (_isQueued && clock.GetElapsedTime(_queuedAt) > MaxDelay)
        {
            if (_wasLate)
                Volatile.Write(ref _starvedAt, clock.GetTimestamp());
            (_queuedAt, _wasLate) = (clock.GetTimestamp(), true);
        }
    }

    void IThreadPoolWorkItem.Execute() => _isQueued = false;
}
