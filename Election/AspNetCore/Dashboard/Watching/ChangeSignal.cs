namespace AspireElection.Dashboard.Watching;

/// <summary>Notifies any number of waiters that something changed. It carries no data.</summary>
internal sealed class ChangeSignal
{
    private TaskCompletionSource _next = CreateSource();

    /// <summary>
    /// A task that completes when the next change is signaled. Get it before reading the watched state, or a change in
    /// between is missed.
    /// </summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void Raise() => Interlocked.Exchange(ref _next, CreateSource()).SetResult();

    private static TaskCompletionSource CreateSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
