using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Group commit: the writes that arrive during one commit share the next.
/// Commits never overlap, and the writes of a term to one key keep the order of their calls.
/// </summary>
/// <remarks>
/// If the store is unavailable for a commit, the writes behind it fail too, as in <see cref="WriteQueue"/>.
/// </remarks>
/// <param name="commit">
/// Applies writes in order. If it throws <see cref="ArgumentException"/>, it has not applied any write that it has not
/// completed. Its token is canceled when all callers have given up.
/// </param>
internal sealed class WriteBatcher(Func<IReadOnlyList<LedgerWrite>, CancellationToken, Task> commit)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Call> _queue = [];
    private TaskCompletionSource? _draining;

    /// <summary>
    /// Whether a write may join a commit that already has others. By default, all belong to one term, and either all or
    /// none of them are <see cref="LedgerWriteKind.SetSeparately"/>.
    /// </summary>
    public Func<IReadOnlyList<LedgerWrite>, LedgerWrite, bool> CanJoin { get; init; } =
        (batch, write) => CanShareCommit(batch[0], write);

    /// <summary>Completes when no write is queued or being committed.</summary>
    public Task Idle
    {
        get
        {
            lock (_gate)
                return _draining?.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>Canceling ends the wait, and drops the write unless its commit has begun.</summary>
    public async Task WriteAsync(LedgerWrite write, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        LinkedListNode<Call> call;
        bool isFirst;
        lock (_gate)
        {
            call = _queue.AddLast(new Call(write, cancellationToken));
            isFirst = _draining is null;
            _draining ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        using var whenCanceled = cancellationToken.UnsafeRegister(_ => Abandon(call), null);
        if (isFirst)
            _ = DetachedTask.Start(DrainAsync);

        await write.Outcome.Task;
    }

    private void Abandon(LinkedListNode<Call> call)
    {
        lock (_gate)
        {
            if (call.List is not null)
                _queue.Remove(call);
        }

        call.Value.Write.Outcome.TrySetCanceled(call.Value.Cancellation);
    }

    private async Task DrainAsync()
    {
        while (true)
        {
            var batch = TakeBatch();
            try
            {
                await CommitAsync(batch);
            }
            catch (StoreUnavailableException exception)
            {
                lock (_gate)
                {
                    Fail([.. batch, .. _queue], exception);
                    _queue.Clear();
                }
            }

            lock (_gate)
            {
                if (_queue.Count == 0)
                {
                    _draining!.SetResult();
                    _draining = null;
                    return;
                }
            }

            // If commits complete synchronously, the first caller's thread would otherwise work for all later callers.
            await Task.Yield();
        }
    }

    /// <summary>Takes the calls that can share a commit with the oldest. None overtakes one for its key.</summary>
    private List<Call> TakeBatch()
    {
        List<Call> batch = [];
        List<LedgerWrite> writes = [];
        HashSet<LedgerName> passedOver = [];
        lock (_gate)
        {
            for (var node = _queue.First; node is not null;)
            {
                var call = node.Value;
                var next = node.Next;
                var fits = batch.Count == 0 || CanJoin(writes, call.Write);
                if (fits && !passedOver.Contains(call.Write.Target))
                {
                    batch.Add(call);
                    writes.Add(call.Write);
                    _queue.Remove(node);
                }
                else
                {
                    passedOver.Add(call.Write.Target);
                }

                node = next;
            }
        }

        return batch;
    }

    private static bool CanShareCommit(LedgerWrite one, LedgerWrite other) => one.Term == other.Term &&
        (one.Kind == LedgerWriteKind.SetSeparately) == (other.Kind == LedgerWriteKind.SetSeparately);

    private async Task CommitAsync(IEnumerable<Call> batch)
    {
        var calls = batch.Where(call => !call.Write.Outcome.Task.IsCompleted).ToList();
        if (calls.Count == 0)
            return;

        try
        {
            await CommitUnlessAbandonedAsync(calls);
            calls.ForEach(call => call.Write.Outcome.TrySetResult());
        }
        catch (ArgumentException) when (calls.Count > 1)
        {
            // A write that does not fit into the ledger must not fail the others.
            foreach (var half in calls.Chunk((calls.Count + 1) / 2))
                await CommitAsync(half);
        }
        catch (Exception exception) when (exception is not StoreUnavailableException)
        {
            Fail(calls, exception);
        }
    }

    private async Task CommitUnlessAbandonedAsync(List<Call> calls)
    {
        // The source has no timer and is not disposed, because a caller's cancellation may still be using it.
        var abandoned = new CancellationTokenSource();
        var waiting = calls.Count;
        var registrations = calls.ConvertAll(call => call.Cancellation.UnsafeRegister(OnCanceled, null));
        try
        {
            await commit(calls.ConvertAll(call => call.Write), abandoned.Token);
        }
        finally
        {
            registrations.ForEach(registration => registration.Unregister());
        }

        void OnCanceled(object? state)
        {
            if (Interlocked.Decrement(ref waiting) == 0)
                abandoned.Cancel();
        }
    }

    private static void Fail(List<Call> calls, Exception exception) =>
        calls.ForEach(call => call.Write.Outcome.TrySetException(exception));

    private sealed record Call(LedgerWrite Write, CancellationToken Cancellation);
}
