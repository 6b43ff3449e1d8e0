namespace AspireElection.Timing;

/// <summary>
/// Cancels tokens on dedicated threads. Cancellation runs the application's callbacks, which may block, and on an
/// election loop or the deadline thread they would delay the deadlines of all elections.
/// </summary>
/// <remarks>
/// One thread is enough until a callback blocks. More are then started, up to <see cref="MaxThreads"/>, so that later
/// cancellations still arrive, including the loss that follows a resignation and those of other elections.
/// </remarks>
internal sealed class CancellationThreads
{
    /// <summary>How many callbacks may block at the same time before further cancellations are queued.</summary>
    public const int MaxThreads = 16;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private readonly object _gate = new();
    private readonly Queue<CancellationTokenSource> _queue = new();
    private int _threads;
    private int _idle;

    public void Cancel(CancellationTokenSource source)
    {
        lock (_gate)
        {
            _queue.Enqueue(source);
            if (_idle >= _queue.Count || _threads == MaxThreads)
            {
                Monitor.Pulse(_gate);
                return;
            }

            _threads++;
        }

        new Thread(Run) { IsBackground = true, Name = "election cancellations" }.Start();
    }

    private void Run()
    {
        while (Next() is { } source)
        {
            try
            {
                source.Cancel();
            }
            catch (AggregateException)
            {
                // An application's callback threw. The token is canceled regardless, and this thread must keep running.
            }
            catch (ObjectDisposedException)
            {
                // The owner has disposed the source, so there is nothing left to cancel.
            }
        }
    }

    /// <summary>
    /// Waits for the next cancellation source. Returns null if the caller is a surplus thread that has been idle for
    /// too long.
    /// </summary>
    private CancellationTokenSource? Next()
    {
        lock (_gate)
        {
            while (_queue.Count == 0)
            {
                _idle++;
                var wasSignaled = Monitor.Wait(_gate, _threads > 1 ? IdleTimeout : Timeout.InfiniteTimeSpan);
                _idle--;
                if (!wasSignaled && _queue.Count == 0 && _threads > 1)
                {
                    _threads--;
                    return null;
                }
            }

            return _queue.Dequeue();
        }
    }
}
