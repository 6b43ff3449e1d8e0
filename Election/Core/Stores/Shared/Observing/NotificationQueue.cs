using System.Threading.Tasks.Sources;

namespace AspireElection;

/// <summary>
/// A bounded single-reader queue that drops its oldest item when full. A process may have ten thousand elections, each
/// with such a queue, so the first item is stored inline and waiting does not allocate.
/// </summary>
internal sealed class NotificationQueue<T>(int capacity) : IValueTaskSource<bool>
{
    // Continuations run asynchronously so that the publisher never runs the reader's code.
    private ManualResetValueTaskSourceCore<bool> _waitSource = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private T _oldest = default!;
    private Queue<T>? _others;
    private Exception? _error;
    private bool _isEmpty = true;
    private bool _isReaderWaiting;
    private bool _isCompleted;

    /// <summary>Adds an item. Returns false if the oldest item was dropped to make room.</summary>
    public bool Add(T item)
    {
        bool isFull, wasReaderWaiting;
        lock (this)
        {
            if (_isCompleted)
                return true;
            isFull = !_isEmpty && 1 + (_others?.Count ?? 0) == capacity;
            if (isFull)
                RemoveOldest();
            if (_isEmpty)
                (_oldest, _isEmpty) = (item, false);
            else
                (_others ??= new Queue<T>()).Enqueue(item);
            (wasReaderWaiting, _isReaderWaiting) = (_isReaderWaiting, false);
        }

        // Complete the wait outside the lock, because an application's synchronization context may run the reader
        // inline.
        if (wasReaderWaiting)
            _waitSource.SetResult(true);
        return !isFull;
    }

    /// <summary>Completes the queue. The reader receives the buffered items and then the error, if any.</summary>
    public void Complete(Exception? error)
    {
        lock (this)
        {
            if (_isCompleted)
                return;
            (_isCompleted, _error) = (true, error);
            if (!_isReaderWaiting)
                return;
            _isReaderWaiting = false;
        }

        if (error is null)
            _waitSource.SetResult(false);
        else
            _waitSource.SetException(error);
    }

    public bool TryRead(out T item)
    {
        lock (this)
        {
            item = _oldest;
            return !_isEmpty && RemoveOldest();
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
            if (_isCompleted)
                return _error is null ? new ValueTask<bool>(false) : ValueTask.FromException<bool>(_error);
            if (_isReaderWaiting)
                throw new InvalidOperationException(
                    "A subscription supports only one reader at a time. " +
                    "Create a separate subscription for each reader.");
            _waitSource.Reset();
            _isReaderWaiting = true;
            var version = _waitSource.Version;
            if (cancellationToken.CanBeCanceled)
                _cancellation = cancellationToken.UnsafeRegister(
                    static (queue, token) => ((NotificationQueue<T>)queue!).Cancel(token), this);
            return new ValueTask<bool>(this, version);
        }
    }

    bool IValueTaskSource<bool>.GetResult(short token)
    {
        // Dispose also waits for a running cancellation callback, which would otherwise cancel the next wait.
        _cancellation.Dispose();
        return _waitSource.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _waitSource.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _waitSource.OnCompleted(continuation, state, token, flags);

    private bool RemoveOldest()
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
            if (!_isReaderWaiting)
                return;
            _isReaderWaiting = false;
        }

        _waitSource.SetException(new OperationCanceledException(cancellationToken));
    }
}
