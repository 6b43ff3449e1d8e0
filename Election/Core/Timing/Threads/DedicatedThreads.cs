namespace AspireElection.Timing;

/// <summary>
/// Runs application code that may block, outside the thread pool. One thread is enough until a task blocks. More are
/// then started, so that later tasks still run.
/// </summary>
/// <remarks>
/// Threads are reused and started one at a time, because starting one blocks until the operating system has scheduled
/// it. On a busy machine, a thread per task would occupy the callers' pool threads, and lease renewals would be late.
/// </remarks>
/// <param name="name">The name of the threads.</param>
/// <param name="maxThreads">How many tasks may block at the same time before further ones wait.</param>
/// <param name="start">Starts a thread.</param>
internal sealed class DedicatedThreads(string name, int maxThreads, Action<Thread> start) : TaskScheduler
{
    /// <summary>Keeps the tasks that application code starts off these threads.</summary>
    public const TaskCreationOptions Detached = TaskCreationOptions.DenyChildAttach | TaskCreationOptions.HideScheduler;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly object _gate = new();
    private readonly Queue<Task> _queue = new();
    private int _threads;
    private int _busy;
    private bool _isRetryPending;

    protected override void QueueTask(Task task)
    {
        lock (_gate)
        {
            _queue.Enqueue(task);
            Monitor.Pulse(_gate);
        }

        StartThreadIfNeeded();
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;

    private void StartThreadIfNeeded()
    {
        lock (_gate)
        {
            if (_queue.Count == 0 || _busy < _threads || _threads == maxThreads)
                return;
            _threads++;
        }

        try
        {
            start(new Thread(Run) { IsBackground = true, Name = name });
        }
        catch (OutOfMemoryException)
        {
            // The process has reached its limit of threads or of open files.
            lock (_gate)
                _threads--;

            ScheduleRetry();
        }
    }

    /// <summary>Without a retry, a task would wait until another is queued, which may never happen.</summary>
    private void ScheduleRetry()
    {
        var wasPending = Interlocked.Exchange(ref _isRetryPending, true);
        if (!wasPending)
            _ = Task.Delay(RetryDelay, TimeProvider.System).ContinueWith(_ => Retry(), TaskScheduler.Default);
    }

    private void Retry()
    {
        Interlocked.Exchange(ref _isRetryPending, false);
        StartThreadIfNeeded();
    }

    private void Run()
    {
        while (TakeNext() is { } task)
        {
            StartThreadIfNeeded();
            TryExecuteTask(task);
            lock (_gate)
                _busy--;
        }
    }

    /// <summary>Waits for a task. Returns null if the caller is a surplus thread that has been idle too long.</summary>
    private Task? TakeNext()
    {
        lock (_gate)
        {
            while (_queue.Count == 0)
            {
                var wasSignaled = Monitor.Wait(_gate, _threads > 1 ? IdleTimeout : Timeout.InfiniteTimeSpan);
                if (!wasSignaled && _queue.Count == 0 && _threads > 1)
                {
                    _threads--;
                    return null;
                }
            }

            _busy++;
            return _queue.Dequeue();
        }
    }
}
