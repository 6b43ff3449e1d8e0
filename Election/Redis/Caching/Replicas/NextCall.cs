namespace AspireElection.Caching;

/// <summary>
/// Runs one call at a time, and lets callers share the next one. A call that is already running may have missed what
/// its new caller has just learned.
/// </summary>
/// <param name="call">The call.</param>
/// <param name="gather">Delays each call, so that more callers can share it.</param>
internal sealed class NextCall<T>(Func<Task<T>> call, Func<Task>? gather = null)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource<T>? _next;
    private Task _last = Task.CompletedTask;

    public Task<T> JoinAsync()
    {
        var next = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task previous;
        lock (_gate)
        {
            if (_next is not null)
                return _next.Task;

            previous = _last;
            _next = next;
            _last = next.Task;
        }

        _ = RunAfterAsync(previous, next);
        return next.Task;
    }

    private async Task RunAfterAsync(Task previous, TaskCompletionSource<T> result)
    {
        await previous.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await (gather?.Invoke() ?? Task.CompletedTask);
        lock (_gate)
            _next = null;

        try
        {
            result.SetResult(await call());
        }
        catch (Exception exception)
        {
            result.SetException(exception);
            // All callers may have stopped waiting.
            _ = result.Task.Exception;
        }
    }
}
