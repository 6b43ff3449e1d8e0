namespace AspireElection.Stores;

/// <summary>Lets concurrent callers share the result of one request.</summary>
internal sealed class SharedCall<T>
{
    private TaskCompletionSource<T>? _running;

    /// <summary>Waits for the request in flight, or starts one if there is none.</summary>
    public async Task<T> JoinAsync(Func<Task<T>> start)
    {
        var created = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = Interlocked.CompareExchange(ref _running, created, null);
        if (running is null)
            _ = RunAsync(start, created);
        return await (running ?? created).Task;
    }

    private async Task RunAsync(Func<Task<T>> start, TaskCompletionSource<T> result)
    {
        try
        {
            var value = await start();
            Volatile.Write(ref _running, null);
            result.SetResult(value);
        }
        catch (Exception exception)
        {
            Volatile.Write(ref _running, null);
            result.SetException(exception);
        }
    }
}
