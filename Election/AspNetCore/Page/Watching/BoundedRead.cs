using AspireElection.Timing;

namespace AspireElection.Dashboard.Watching;

/// <summary>
/// Reads from the store with a timeout. A read that ignores cancellation is abandoned, and no new read starts until it
/// completes. Otherwise a hung store would accumulate one pending read per second.
/// </summary>
internal sealed class BoundedRead(TimeSpan bound)
{
    private Task _left = Task.CompletedTask;

    public async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> question, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(bound);
        if (!_left.IsCompleted)
        {
            await Task.WhenAny(_left, Task.Delay(Timeout.InfiniteTimeSpan, BootClock.Instance, limit.Token));
            limit.Token.ThrowIfCancellationRequested();
        }

        var answer = question(limit.Token);
        _left = answer;
        return await answer.WaitAsync(limit.Token);
    }
}
