namespace AspireElection.Timing;

/// <summary>
/// Admits a limited number of callers at a time, in order. Unlike a semaphore, a canceled wait does not throw, and each
/// wait resumes in its caller's context, which a simulation needs.
/// </summary>
internal sealed class Turnstile(int limit)
{
    private readonly LinkedList<TaskCompletionSource<bool>> _waiters = [];
    private int _entered;

    /// <summary>Returns the turn, which the caller must dispose, or null if the token was canceled first.</summary>
    public async ValueTask<IDisposable?> TryEnterAsync(CancellationToken cancellationToken)
    {
        LinkedListNode<TaskCompletionSource<bool>> waiter;
        lock (_waiters)
        {
            if (_entered < limit)
            {
                _entered++;
                return new Undo(Exit);
            }

            waiter = new(new(TaskCreationOptions.RunContinuationsAsynchronously));
            _waiters.AddLast(waiter);
        }

        using var registration = cancellationToken.UnsafeRegister(_ => Withdraw(waiter), null);
        return await waiter.Value.Task ? new Undo(Exit) : null;
    }

    public int CountWaiting()
    {
        lock (_waiters)
            return _waiters.Count;
    }

    private void Withdraw(LinkedListNode<TaskCompletionSource<bool>> waiter)
    {
        lock (_waiters)
        {
            if (waiter.Value.TrySetResult(false))
                _waiters.Remove(waiter);
        }
    }

    private void Exit()
    {
        lock (_waiters)
        {
            if (_waiters.First is not { } next)
            {
                _entered--;
                return;
            }

            _waiters.RemoveFirst();
            next.Value.SetResult(true);
        }
    }
}
