using System.Threading.Tasks.Sources;

namespace AspireElection;

/// <summary>
/// A bounded single-reader queue that drops its oldest item when full. A process may have ten thousand elections, each
/// with such a queue, so the first item is stored inline and waiting does not allocate.
/// </summary>
internal sealed class NewsQueue<T>(int capacity) : IValueTaskSource<bool>
{
    // Continuations run asynchronously so that the publisher never runs the reader's code.
    private ManualResetValueTaskSourceCore<bool> _waiting = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancelling;
    private T _oldest = default!;
    private Queue<T>? _others;
    private Exception? _end;
    private bool _isEmpty = true;
    private bool _waits;
    private bool _ended;

    /// <summary>Adds an item. Returns false if the oldest item was dropped to make room.</summary>
    public bool Add(T news)
    {
        bool loses, waited;
        lock (this)
        {
            if (_ended)
                return true;
            loses = !_isEmpty && 1 + (_others?.Count ?? 0) == capacity;
            if (loses)
                Take();
            if (_isEmpty)
                (_oldest, _isEmpty) = (news, false);
            else
                (_others ??= new Queue<T>()).Enqueue(news);
            (waited, _waits) = (_waits, false);
        }

        // Complete the wait outside the lock, because an application's synchronization context may run the reader
        // inline.
        if (waited)
            _waiting.SetResult(true);
        return !loses;
    }

    /// <summary>Completes the queue. The reader receives the buffered items and then the error, if any.</summary>
    public void End(Exception? error)
    {
        lock (this)
        {
            if (_ended)
                return;
            (_ended, _end) = (true, error);
            if (!_waits)
                return;
            _waits = false;
        }

        if (error is null)
            _waiting.SetResult(false);
        else
            _waiting.SetException(error);
    }

    public bool TryRead(out T news)
    {
        lock (this)
        {
            news = _oldest;
            return !_isEmpty && Take();
        }
    }

    /// <summary>Waits until an item is available. Returns false if the queue is complete and empty.</summary>
    public ValueTask<bool> WaitAsync(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<bool>(cancellationToken);
        lock (this)
        {
            if (!_isEmpty)
                return new ValueTask<bool>(true);
            if (_ended)
                return _end is null ? new ValueTask<bool>(false) : ValueTask.FromException<bool>(_end);
            if (_waits)
                throw new InvalidOperationException("A subscription supports only one reader at a time. Create a separate subscription for each reader.");
            _waiting.Reset();
            _waits = true;
            var version = _waiting.Version;
            if (cancellationToken.CanBeCanceled)
                _cancelling = cancellationToken.UnsafeRegister(static (queue, token) => ((NewsQueue<T>)queue!).Cancel(token), this);
            return new ValueTask<bool>(this, version);
        }
    }

    bool IValueTaskSource<bool>.GetResult(short token)
    {
        // Dispose also waits for a running cancellation callback, which would otherwise cancel the next wait.
        _cancelling.Dispose();
        return _waiting.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _waiting.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _waiting.OnCompleted(continuation, state, token, flags);

    private bool Take()
    {
        if (_others is { Count: > 0 })
            _oldest = _others.Dequeue();
        else
            (_oldest, _others, _isEmpty) = (default!, null, true);
        return true;
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        lock (this)
        {
            if (!_waits)
                return;
            _waits = false;
        }

        _waiting.SetException(new OperationCanceledException(cancellationToken));
    }
}
