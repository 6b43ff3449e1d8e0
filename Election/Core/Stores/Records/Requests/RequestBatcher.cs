using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>
/// Limits one kind of request to 20 per second, however many elections a process runs. Requests are sent immediately
/// while a burst allowance lasts. After that, they are collected and sent together.
/// </summary>
/// <param name="clock">The clock that paces the requests.</param>
/// <param name="burst">How many requests may be sent without a wait.</param>
/// <param name="send">Sends the items within a timeout, and returns the results by key.</param>
internal sealed class RequestBatcher<TItem, TResult>(
    TimeProvider clock,
    int burst,
    Func<IReadOnlyList<TItem>, TimeSpan, Task<IReadOnlyDictionary<string, TResult>>> send)
    where TItem : class
    where TResult : class
{
    private const int MaxKeys = 200;

    private readonly Lock _gate = new();
    private Batch? _collecting;
    private long _lastSlot = long.MinValue;

    public async Task<TResult?> SendAsync(string key, TItem item, TimeSpan timeout)
    {
        Batch batch;
        long? sendAt = null;
        lock (_gate)
        {
            // A read never joins a batch that has been sent, because that may miss a write that preceded the read.
            // Equal items share their result, and other items for the same key need separate batches.
            if (_collecting is not { Items.Count: < MaxKeys } ||
                !item.Equals(_collecting.Items.GetValueOrDefault(key, item)))
                (_collecting, sendAt) = (new Batch(), ReserveSlot());
            batch = _collecting;
            batch.Items[key] = item;
            batch.Timeout = timeout > batch.Timeout ? timeout : batch.Timeout;
        }

        if (sendAt is { } at)
            _ = SendAsync(batch, at);
        return (await batch.Result.Task).GetValueOrDefault(key);
    }

    /// <summary>Returns when the next request may be sent. Unused slots accumulate up to the burst allowance.</summary>
    private long ReserveSlot()
    {
        var (now, interval) = (clock.GetTimestamp(), RecordClient.BatchInterval.ToTicksOf(clock));
        return _lastSlot = Math.Clamp(_lastSlot + interval, now - (burst * interval), now + interval);
    }

    private async Task SendAsync(Batch batch, long at)
    {
        try
        {
            await Task.Delay(clock.Until(at).ForTimer(), clock);
            lock (_gate)
            {
                if (_collecting == batch)
                    _collecting = null;
            }

            batch.Result.SetResult(await send([.. batch.Items.Values], batch.Timeout));
        }
        catch (Exception exception)
        {
            batch.Result.SetException(exception);
        }
    }

    private sealed class Batch
    {
        public Dictionary<string, TItem> Items { get; } = [];

        public TimeSpan Timeout { get; set; }

        public TaskCompletionSource<IReadOnlyDictionary<string, TResult>> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
