using AspireElection.Timing;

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

    /// <summary>Waits until <paramref name="change"/> completes or <paramref name="timeout"/> elapses.</summary>
    public static async Task WaitAsync(Task change, TimeSpan timeout, CancellationToken stopping)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        await Task.WhenAny(change, Task.Delay(timeout, BootClock.Instance, cancellation.Token));
        await cancellation.CancelAsync();
        stopping.ThrowIfCancellationRequested();
    }

    private static TaskCompletionSource CreateSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
