using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>Notifies any number of waiters that something changed. It carries no data.</summary>
internal sealed class ChangeSignal
{
    private TaskCompletionSource _next = New();

    /// <summary>
    /// Completes on the next change. Get the task before reading the state, or a change in between is missed.
    /// </summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void Raise() => Interlocked.Exchange(ref _next, New()).SetResult();

    /// <summary>Waits until <paramref name="change"/> completes or <paramref name="bound"/> elapses.</summary>
    public static async Task WaitAsync(Task change, TimeSpan bound, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        await Task.WhenAny(change, Task.Delay(bound, BootClock.Instance, limit.Token));
        await limit.CancelAsync();
        stopping.ThrowIfCancellationRequested();
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
