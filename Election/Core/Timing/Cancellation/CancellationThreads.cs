using System.Collections.Concurrent;

namespace AspireElection.Timing;

/// <summary>
/// Cancels tokens in the order of the requests, and runs their callbacks concurrently. Code that sees its token
/// canceled can therefore rely on all earlier ones, even while their callbacks block.
/// </summary>
/// <remarks>
/// Only the number of tokens bounds the threads. Canceled work often continues inline and logs, so a blocked logger
/// could hold any fixed number of them while the remaining partitions keep working.
/// </remarks>
/// <param name="start">Starts a thread.</param>
internal sealed class CancellationThreads(Action<Thread> start)
{
    private readonly DedicatedThreads _threads = new("election cancellations", int.MaxValue, start);
    private readonly ConcurrentQueue<Request> _requests = new();
    private readonly Lock _gate = new();
    private Request? _latest;

    public void Cancel(CancellationTokenSource source)
    {
        _requests.Enqueue(new Request(source));
        _ = Task.Factory.StartNew(() => TakeNext().Run(), CancellationToken.None, DedicatedThreads.Detached, _threads);
    }

    private Request TakeNext()
    {
        lock (_gate)
        {
            // The wait is short: the other thread sets its token before it calls any callback.
            var spinner = default(SpinWait);
            while (_latest is { HasTakenEffect: false })
                spinner.SpinOnce();

            _requests.TryDequeue(out _latest);
            return _latest!;
        }
    }

    private sealed class Request(CancellationTokenSource source)
    {
        private volatile bool _hasRun;

        /// <summary>A disposed source never reports a cancellation, so the end of the call counts too.</summary>
        public bool HasTakenEffect => source.IsCancellationRequested || _hasRun;

        public void Run()
        {
            source.CancelQuietly();
            _hasRun = true;
        }
    }
}
