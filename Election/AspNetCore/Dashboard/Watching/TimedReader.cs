using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// Reads from the store with a timeout. A read that ignores cancellation is abandoned, and no new read starts until it
/// completes. Otherwise a hung store would accumulate one pending read per second.
/// </summary>
internal sealed class TimedReader(TimeSpan timeout)
{
    private Task _pending = Task.CompletedTask;

    public async Task<T> ReadAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken stopping)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        cancellation.CancelAfter(timeout);
        if (!_pending.IsCompleted)
        {
            await Task.WhenAny(_pending, Task.Delay(Timeout.InfiniteTimeSpan, BootClock.Instance, cancellation.Token));
            cancellation.Token.ThrowIfCancellationRequested();
        }

        var task = read(cancellation.Token);
        _pending = task;
        return await task.WaitAsync(cancellation.Token);
    }
}
