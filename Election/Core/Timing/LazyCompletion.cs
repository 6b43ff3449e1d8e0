namespace AspireElection.Timing;

/// <summary>
/// A one-time signal whose task is allocated only if it is awaited. An election saves about 300 bytes that way.
/// </summary>
internal struct LazyCompletion
{
    private static readonly TaskCompletionSource Completed = CreateCompleted();

    private TaskCompletionSource? _source;

    /// <summary>Completes when <see cref="Set"/> is called.</summary>
    public Task Task
    {
        get
        {
            if (Volatile.Read(ref _source) is { } existing)
                return existing.Task;
            var source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _source, source, null) ?? source).Task;
        }
    }

    public void Set() => (Interlocked.CompareExchange(ref _source, Completed, null) ?? Completed).TrySetResult();

    private static TaskCompletionSource CreateCompleted()
    {
        var completed = new TaskCompletionSource();
        completed.SetResult();
        return completed;
    }
}
