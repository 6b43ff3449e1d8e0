namespace AspireElection.Stores.Records;

/// <summary>
/// Runs this process's writes to a record one at a time, because they would only conflict with each other.
/// </summary>
/// <remarks>
/// If the store is unavailable for one write, those behind it fail too. Otherwise each would wait for its own timeout,
/// and the queue would grow for as long as the outage lasts.
/// </remarks>
internal sealed class WriteQueue
{
    private readonly Lock _gate = new();
    private Task<StoreUnavailableException?>? _last;

    public async Task<T> RunAsync<T>(Func<Task<T>> write)
    {
        var done = new TaskCompletionSource<StoreUnavailableException?>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        Task<StoreUnavailableException?>? previous;
        lock (_gate)
            (previous, _last) = (_last, done.Task);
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
                _last = _last == done.Task ? null : _last;
            done.SetResult(failure);
        }
    }
}
