namespace AspireElection.Timing;

/// <summary>
/// A one-time signal whose task is allocated only if it is awaited. An election saves about 300 bytes that way.
/// </summary>
internal struct Completion
{
    private static readonly TaskCompletionSource Over = NewOver();

    private TaskCompletionSource? _source;

    /// <summary>Completes when <see cref="Set"/> is called.</summary>
    public Task Task
    {
        get
        {
            if (Volatile.Read(ref _source) is { } known)
                return known.Task;
            var source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _source, source, null) ?? source).Task;
        }
    }

    public void Set() => (Interlocked.CompareExchange(ref _source, Over, null) ?? Over).TrySetResult();

    private static TaskCompletionSource NewOver()
    {
        var over = new TaskCompletionSource();
        over.SetResult();
        return over;
    }
}
