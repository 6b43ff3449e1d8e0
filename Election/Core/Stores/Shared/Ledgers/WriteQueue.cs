using AspireElection.Timing;

namespace AspireElection.Stores;

/// <summary>
/// Runs this process's writes to a key one at a time and in call order. Concurrent conditional writes would conflict
/// with each other, and their retries would reorder them.
/// </summary>
/// <remarks>
/// If the store is unavailable for one write, those behind it fail too. Otherwise each would wait for its own timeout,
/// and the queue would grow for as long as the outage lasts.
/// </remarks>
internal sealed class WriteQueue
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task<StoreUnavailableException?>> _last = [];

    /// <summary>Queues a write without a result. Canceling ends the wait, and later writes still follow it.</summary>
    public Task RunAsync(string key, Func<ValueTask> write, CancellationToken cancellationToken) => RunAsync(
        async () =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            await write();
            return true;
        },
        key).AbandonOn(cancellationToken);

    public async Task<T> RunAsync<T>(Func<Task<T>> write, string key = "")
    {
        var done = new TaskCompletionSource<StoreUnavailableException?>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        Task<StoreUnavailableException?>? previous;
        lock (_gate)
            (previous, _last[key]) = (_last.GetValueOrDefault(key), done.Task);
        StoreUnavailableException? failure = null;
        try
        {
            if (previous is not null && await previous is { } earlier)
                throw new StoreUnavailableException(earlier.Message, earlier.InnerException);
            return await write();
        }
        catch (StoreUnavailableException exception)
        {
            failure = exception;
            throw;
        }
        finally
        {
            lock (_gate)
            {
                if (_last[key] == done.Task)
                    _last.Remove(key);
            }

            done.SetResult(failure);
        }
    }
}
