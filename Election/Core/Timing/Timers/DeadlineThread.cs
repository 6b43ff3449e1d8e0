namespace AspireElection.Timing;

/// <summary>
/// The dedicated thread that ends the trust windows of this process on time. A thread pool timer would be late if the
/// pool is starved, and would stop while the machine is suspended.
/// </summary>
/// <param name="clock">The clock of the deadlines.</param>
/// <param name="start">Starts a thread.</param>
internal sealed class DeadlineThread(TimeProvider clock, Action<Thread> start)
{
    private readonly object _gate = new();
    private readonly PriorityQueue<IDeadline, long> _watched = new();
    private TimeSpan _checkInterval = TimeSpan.FromSeconds(1);
    private bool _started;

    /// <summary>Checked while any lease is held, and afterwards for as long as the pool stays busy.</summary>
    public PoolMonitor Pool { get; } = new(clock);

    public void Watch(IDeadline deadline, TimeSpan checkInterval)
    {
        lock (_gate)
        {
            _watched.Enqueue(deadline, deadline.ExpiresAt);
            if (checkInterval < _checkInterval)
                _checkInterval = checkInterval;

            // If the thread cannot be started, the next term tries again.
            if (!_started)
            {
                start(new Thread(Run)
                {
                    IsBackground = true,
                    Name = "election deadlines",
                    Priority = ThreadPriority.AboveNormal,
                });
                _started = true;
            }

            Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        while (true)
        {
            try
            {
                NextDue().Expire();
            }
            catch (Exception)
            {
                // A failure to end one term must not end the process or this thread, which serves all elections.
            }
        }
    }

    /// <summary>Blocks until a deadline is due, and returns it.</summary>
    private IDeadline NextDue()
    {
        lock (_gate)
        {
            while (true)
            {
                if (!_watched.TryPeek(out var next, out var queuedFor))
                {
                    WaitWithoutDeadline();
                    continue;
                }

                var deadline = next.ExpiresAt;
                if (deadline == long.MinValue)
                {
                    _watched.Dequeue();
                }
                else if (deadline > queuedFor)
                {
                    _watched.DequeueEnqueue(next, deadline);
                }
                else if (clock.GetTimestamp() < deadline)
                {
                    WaitUntil(deadline);
                }
                else
                {
                    _watched.Dequeue();
                    return next;
                }
            }
        }
    }

    /// <summary>Waits until the deadline, the next check or a new deadline, whichever is first.</summary>
    private void WaitUntil(long deadline)
    {
        Pool.Check();
        var interval = _checkInterval;
        if (Pool.IsBusy && PoolMonitor.BusyCheckInterval < interval)
            interval = PoolMonitor.BusyCheckInterval;

        var left = clock.Until(deadline);
        Monitor.Wait(_gate, left < interval ? left + TimeSpan.FromMilliseconds(1) : interval);
    }

    /// <summary>
    /// Waits for a new deadline. A pool that has ended the last term also delays the requests that follow, and those
    /// would be reported as an outage of the store if the checks ended with the term.
    /// </summary>
    private void WaitWithoutDeadline()
    {
        if (Pool.IsBusy)
            Pool.Check();
        Monitor.Wait(_gate, Pool.IsBusy ? PoolMonitor.BusyCheckInterval : Timeout.InfiniteTimeSpan);
    }
}
