namespace AspireElection.Timing;

/// <summary>Counts the thread pool threads that are executing the work of one term.</summary>
/// <remarks>
/// The work is recognized by its execution context, which flows into the tasks that it starts, parallel loops and every
/// continuation. Work that suppresses that flow is not counted.
/// </remarks>
internal sealed class PoolUsage
{
    private static readonly AsyncLocal<PoolUsage?> Current = new(OnThreadSwitched);

    private int _threads;

    /// <summary>Whether a pool thread is executing the work at this instant.</summary>
    public bool IsExecuting => Volatile.Read(ref _threads) > 0;

    /// <summary>Counts the rest of the calling async method as this work, and everything that it starts.</summary>
    public void Track() => Current.Value = this;

    private static void OnThreadSwitched(AsyncLocalValueChangedArgs<PoolUsage?> change)
    {
        if (!Thread.CurrentThread.IsThreadPoolThread)
            return;
        if (change.CurrentValue is { } entered)
            Interlocked.Increment(ref entered._threads);
        if (change.PreviousValue is { } left)
            Interlocked.Decrement(ref left._threads);
    }
}
